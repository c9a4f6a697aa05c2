/** Maps prefixes to values (a radix tree). A search reads its key once, however many prefixes there are. */

/** Each node but the root has a value or at least two children. */
interface Node<A> {
  readonly prefix: string
  value: A | undefined
  /** By the character after `prefix`. */
  readonly children: Map<number, Node<A>>
}

const makeNode = <A>(prefix: string): Node<A> => ({ prefix, value: undefined, children: new Map() })

/** The length of the common prefix of two texts that are equal before `from`. */
const countCommon = (a: string, b: string, from: number): number => {
  const end = Math.min(a.length, b.length)
  let length = from
  while (length < end && a.charCodeAt(length) === b.charCodeAt(length)) length++
  return length
}

/** The child whose prefix the text begins with. The text must begin with the node's prefix. */
const findChild = <A>({ children, prefix: { length } }: Node<A>, text: string): Node<A> | undefined => {
  const child = length < text.length ? children.get(text.charCodeAt(length)) : undefined
  return child !== undefined && countCommon(child.prefix, text, length) === child.prefix.length ? child : undefined
}

export class PrefixMap<A> {
  private readonly root = makeNode<A>("")

  get(prefix: string): A | undefined {
    const node = this.findPath(prefix).at(-1)!
    return node.prefix === prefix ? node.value : undefined
  }

  set(prefix: string, value: A): void {
    let node = this.findPath(prefix).at(-1)!
    while (node.prefix !== prefix) {
      const at = node.prefix.length
      // A child that the prefix leaves midway moves below a new node for their common part.
      const other = node.children.get(prefix.charCodeAt(at))
      const length = other === undefined ? prefix.length : countCommon(other.prefix, prefix, at)
      const child = makeNode<A>(prefix.slice(0, length))
      if (other !== undefined) child.children.set(other.prefix.charCodeAt(length), other)
      node.children.set(prefix.charCodeAt(at), child)
      node = child
    }
    node.value = value
  }

  delete(prefix: string): void {
    const path = this.findPath(prefix)
    let node = path.pop()!
    if (node.prefix !== prefix) return
    node.value = undefined
    for (const parent of path.reverse()) {
      if (node.value !== undefined || node.children.size > 1) return
      const code = prefix.charCodeAt(parent.prefix.length)
      const [only] = node.children.values()
      if (only === undefined) parent.children.delete(code)
      else parent.children.set(code, only)
      node = parent
    }
  }

  /** Calls `test` with the values under the prefixes of a key, until it returns true. */
  some(key: string, test: (value: A, key: string) => boolean): boolean {
    for (let node: Node<A> | undefined = this.root; node !== undefined; node = findChild(node, key)) {
      if (node.value !== undefined && test(node.value, key)) return true
    }
    return false
  }

  /** The nodes of all prefixes of a text, from the root on. */
  private findPath(text: string): Array<Node<A>> {
    const path: Array<Node<A>> = []
    for (let node: Node<A> | undefined = this.root; node !== undefined; node = findChild(node, text)) path.push(node)
    return path
  }
}
