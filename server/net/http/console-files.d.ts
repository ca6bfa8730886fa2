// The type of `#console`, which web/console/vite.config.ts writes.

/** By path, such as `index.html`: the compressed content in base64. */
declare const files: Readonly<Record<string, Readonly<Record<'br' | 'gzip', string>>>>

export default files
