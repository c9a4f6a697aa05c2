/** Asks for a token. */
import type { VNode } from "preact"
import { token } from "./api/Http.ts"
import { useAction } from "./state/Polling.ts"
import { signIn } from "./state/Session.ts"
import { Form, useFocus } from "./ui/Controls.tsx"
import { Logo } from "./ui/Icons.tsx"
import { Failure } from "./ui/Notices.tsx"

export const SignIn = ({ refusal }: { readonly refusal: Error }): VNode => {
  const { error, run } = useAction()
  const field = useFocus<HTMLInputElement>()
  return (
    <main class="sign-in">
      <Form class="card stack" onSubmit={() => run(() => signIn(field.current?.value ?? ""))}>
        <Logo />
        <h1>Sign in to distkv</h1>
        <label class="field">
          Token<input ref={field} type="password" placeholder="dkv_…" autocomplete="off" required />
        </label>
        <Failure error={error ?? (token.value === null ? undefined : refusal)} />
        <button class="primary">Sign in</button>
        <p class="hint">
          Create a token with <code>distkv token create</code>, or use <code>operator.token</code>{" "}
          from this node's data directory. Only this tab keeps it. A node that has not joined a cluster knows only the
          operator's token.
        </p>
      </Form>
    </main>
  )
}
