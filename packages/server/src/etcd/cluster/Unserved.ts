/** The methods that distkv does not serve. Each refusal names distkv's own way. */
import { type Method, serverStream, unary } from "../calls/Method.ts"
import { unimplemented } from "../calls/Status.ts"

/** `paths` has the path for JSON, or none, by the name of the method. */
const refuse = (
  service: string,
  message: string,
  paths: Readonly<Record<string, string | null>>,
  define: typeof unary = unary
): ReadonlyArray<Method> => {
  const status = unimplemented(message)
  return Object.entries(paths).map(([name, json]) =>
    define({
      path: `/etcdserverpb.${service}/${name}`,
      json: json === null ? [] : [json],
      request: "Empty",
      response: "Empty",
      role: "read",
      pool: "localCalls",
      serve: (call) => call.fail(status)
    })
  )
}

export const unservedMethods: ReadonlyArray<Method> = [
  ...refuse("Cluster", "change the members with `distkv member`, or start a node with --join (join in code)", {
    MemberAdd: "/cluster/member/add",
    MemberRemove: "/cluster/member/remove",
    MemberUpdate: "/cluster/member/update",
    MemberPromote: "/cluster/member/promote"
  }),
  ...refuse("Maintenance", "there is no snapshot in etcd's format; use `distkv backup FILE`", {
    Snapshot: "/maintenance/snapshot"
  }, serverStream),
  ...refuse(
    "Maintenance",
    "there is no downgrade of etcd's version; see docs/operations/upgrading.md for distkv's versions",
    {
      Downgrade: "/maintenance/downgrade"
    }
  ),
  ...refuse("KV", "RangeStream is not served; Range returns a range of any size", { RangeStream: null }, serverStream),
  ...refuse("Auth", "a node needs credentials while the cluster has tokens; manage them with `distkv token`", {
    AuthEnable: "/auth/enable",
    AuthDisable: "/auth/disable"
  }),
  ...refuse("Auth", "tokens are the users, with their secrets as passwords; manage them with `distkv token`", {
    UserAdd: "/auth/user/add",
    UserGet: "/auth/user/get",
    UserList: "/auth/user/list",
    UserDelete: "/auth/user/delete",
    UserChangePassword: "/auth/user/changepw",
    UserGrantRole: "/auth/user/grant",
    UserRevokeRole: "/auth/user/revoke"
  }),
  ...refuse("Auth", "each token has its own rights; set them with `distkv token create --role --prefix`", {
    RoleAdd: "/auth/role/add",
    RoleGet: "/auth/role/get",
    RoleList: "/auth/role/list",
    RoleDelete: "/auth/role/delete",
    RoleGrantPermission: "/auth/role/grant",
    RoleRevokePermission: "/auth/role/revoke"
  })
]
