/** Lets the credentials of a server take turns in a queue that one turn of the node does not empty. */

/**
 * Moves the items of one share behind all others, and keeps the order otherwise. Call it for the share whose item ended
 * a turn. Then another share waits one turn for each share before it, however many items they have.
 */
export const moveToBack = <A>(
  queue: Array<A>,
  findShare: (item: A) => object | undefined,
  share: object | undefined
): void => {
  const moved: Array<A> = []
  let next = 0
  for (const item of queue) {
    if (findShare(item) === share) moved.push(item)
    else queue[next++] = item
  }
  if (next > 0) { for (const item of moved) queue[next++] = item }
}
