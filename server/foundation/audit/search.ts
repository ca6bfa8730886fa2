import { open, type FileHandle } from 'node:fs/promises'

/** Bytes that are read, and searched, in one step. */
export const CHUNK_BYTES = 131_072

const LF = 0x0a

/** Yields the lines that contain any of the texts, from the end of each file to its start. A missing file has none. */
export async function* linesWith(
  paths: readonly string[],
  texts: readonly string[],
): AsyncGenerator<string> {
  const files: FileHandle[] = []
  try {
    // All are opened first, because a rotation replaces them.
    for (const path of paths) {
      try {
        files.push(await open(path, 'r'))
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
      }
    }
    for (const file of files) yield* searchFile(file, texts)
  } finally {
    await Promise.all(files.map((file) => file.close()))
  }
}

async function* searchFile(file: FileHandle, texts: readonly string[]): AsyncGenerator<string> {
  const buffer = Buffer.alloc(CHUNK_BYTES)
  for (let end = (await file.stat()).size; end > 0;) {
    const start = Math.max(0, end - CHUNK_BYTES)
    const { bytesRead } = await file.read(buffer, 0, end - start, start)
    // The first line may begin earlier, and is read again with the next chunk. No entry is as long as a chunk.
    const skipped = start === 0 ? 0 : Math.max(0, buffer.subarray(0, bytesRead).indexOf(LF))
    const chunk = buffer.subarray(skipped, bytesRead)
    end = start + skipped
    if (!texts.some((text) => chunk.includes(text))) continue
    const lines = chunk.toString().split('\n')
    yield* lines.filter((line) => texts.some((text) => line.includes(text))).reverse()
  }
}
