/** Says why Respcast cannot be embedded on a platform, and what to do. */
export function needsSeparateServer(platform: string): string {
  return (
    `Respcast cannot be embedded on ${platform}, because it needs a long-running Node.js process that holds the pages' connections. ` +
    "Run it as a separate server, and use createBackend({ channels }) from 'respcast/backend'. See docs/start/separate-server.md"
  )
}
