import { folderWith } from '../folder.ts'
import { TEST_AUDIENCE, TEST_ISSUER, TEST_SECRET, type TestGateway } from '../server.ts'

/** A folder in which `respcast bench` finds a test's server. */
export function benchFolder({ port, httpPort }: TestGateway, ...lines: string[]): string {
  return folderWith({
    'respcast.conf': [
      `port ${port}`,
      `http-port ${httpPort}`,
      `jwt-issuer ${TEST_ISSUER}`,
      `jwt-audience ${TEST_AUDIENCE}`,
      `jwt-secret ${TEST_SECRET.toString()}`,
      ...lines,
    ].join('\n'),
  })
}
