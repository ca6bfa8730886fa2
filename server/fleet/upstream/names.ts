/** Names that only gateways use begin so. */
export const RESERVED_PREFIX = '{respcast:'

/**
 * The key of a feature's state, with which its other keys begin. The hash tag differs from the control plane's, so a cluster may keep them
 * on another node.
 */
export function dataKey(namespace: string, feature: 'history' | 'ids' | 'presence'): string {
  return `{respcast:${namespace}:data}:${feature}`
}
