/** What a worker asks of the others, because they all read one ACL file and only the first writes it. */
export type AclRequest =
  | { readonly kind: 'acl-save' }
  /** Sent before an ACL LOAD, so that the edited file is not reported as unapplied. */
  | { readonly kind: 'acl-loading' }
  | { readonly kind: 'acl-loaded'; readonly digest: string }

/** A gateway's link to the other workers of its `respcast` command. */
export interface WorkerLink {
  /** Counts from 0. */
  readonly index: number
  /** No other worker has opened the shared listeners yet. */
  readonly opensListeners: boolean
  /** Has the other workers carry out a request. Never rejects. @returns The error text, if any. */
  ask(request: AclRequest): Promise<string | undefined>
  /** Extends a shutdown or drain command to all workers. */
  endAll(how: 'shutdown' | 'drain'): void
}
