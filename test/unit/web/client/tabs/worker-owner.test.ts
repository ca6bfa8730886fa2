import { expect, onTestFinished, test, vi } from 'vitest'
import { startWorker } from '../../../../../web/client/tabs/worker-owner.ts'

/** A page in which `SharedWorker` is the name of the window that has it. */
function setUp(vendor: string) {
  const page = new EventTarget()
  const frames = new Set<object>()
  let count = 0
  const createElement = () => ({
    style: {},
    contentWindow: { SharedWorker: `frame ${++count}` },
    get isConnected() {
      return frames.has(this)
    },
    remove() {
      frames.delete(this)
    },
  })
  vi.stubGlobal('navigator', { vendor })
  vi.stubGlobal('SharedWorker', 'page')
  vi.stubGlobal('addEventListener', page.addEventListener.bind(page))
  vi.stubGlobal('document', { createElement, documentElement: { append: frames.add.bind(frames) } })
  onTestFinished(() => {
    frames.clear()
    vi.unstubAllGlobals()
  })
  return { page, frames }
}

const owner = () => Reflect.get(globalThis, 'SharedWorker')

test('in WebKit, one frame owns the workers until the page is hidden', () => {
  const { page, frames } = setUp('Apple Computer, Inc.')
  expect([startWorker(owner), startWorker(owner), owner()]).toEqual(['frame 1', 'frame 1', 'page'])
  page.dispatchEvent(new Event('pagehide'))
  expect(frames.size).toBe(0)
  expect(startWorker(owner)).toBe('frame 2')
})

test('the page gets its constructor back if the worker cannot be created', () => {
  setUp('Apple Computer, Inc.')
  const create = (): never => {
    throw new Error('blocked')
  }
  expect(() => startWorker(create)).toThrow('blocked')
  expect(owner()).toBe('page')
})

test.each(['Google Inc.', ''])('with the vendor "%s", the page owns the worker', (vendor) => {
  const { frames } = setUp(vendor)
  expect([startWorker(owner), frames.size]).toEqual(['page', 0])
})
