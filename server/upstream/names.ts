/** Names that only gateways use begin so. */
export const RESERVED_PREFIX = '{respcast:'

/** The hash tag of a namespace's history and presence. It differs from the control plane's, so a cluster may keep them on another node. */
export function dataTag(namespace: string): string {
  return `{respcast:${namespace}:data}`
}
