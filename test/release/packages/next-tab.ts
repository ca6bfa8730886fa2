import axe from 'axe-core'
import type { Locator, Page, Request, WebSocket } from 'playwright-core'
import { expect } from 'vitest'
import { complaintsOf, DESKTOP, PHONE } from '../../browser/chromium.ts'
import { screenshot } from '../../browser/example.ts'
import { PATIENCE } from './next-project.ts'

/** The mock model's answer to "count to <length>". */
export function counted(length: number): string {
  return Array.from({ length }, (_, at) => at + 1).join(' ')
}

/** One tab of the Next.js example. */
export class NextTab {
  readonly page: Page
  readonly complaints: string[]
  readonly lobby: Locator
  readonly answers: Locator
  /** The open connections to Respcast. */
  readonly sockets = new Set<WebSocket>()
  loads = 0
  /** Until the request for a running answer, which every page load sends, has an outcome. */
  isResuming = true

  constructor(page: Page) {
    this.page = page
    this.complaints = complaintsOf(page)
    this.lobby = page.getByRole('region', { name: 'Lobby' })
    this.answers = page.locator('li.assistant p')
    page.setDefaultTimeout(PATIENCE.timeout)
    page.on('load', () => this.loads++)
    const settle = (request: Request): void => {
      if (new URL(request.url()).pathname.endsWith('/stream')) this.isResuming = false
    }
    page.on('request', (request) => (this.isResuming ||= request.isNavigationRequest()))
    page.on('response', (response) => settle(response.request()))
    page.on('requestfailed', settle)
    page.on('websocket', (socket) => {
      if (!socket.url().endsWith('/ws')) return
      this.sockets.add(socket)
      socket.on('close', () => this.sockets.delete(socket))
    })
  }

  button(name: string): Locator {
    return this.page.getByRole('button', { name })
  }

  async live(): Promise<void> {
    await this.lobby.getByRole('status').getByText('Live').waitFor()
  }

  async signIn(user: string): Promise<void> {
    await this.button(`Sign in as ${user}`).click()
    await this.live()
  }

  async send(text: string): Promise<void> {
    await this.lobby.getByRole('textbox').fill(text)
    await this.button('Send').click()
  }

  /** Sends a message, and waits for its delivery. */
  async say(text: string): Promise<void> {
    await this.send(text)
    await this.lobby.getByText(text, { exact: true }).waitFor()
  }

  async ask(text: string): Promise<void> {
    await this.page.getByLabel('Question').fill(text)
    await this.button('Ask').click()
  }

  async expectMessages(...lines: string[]): Promise<void> {
    const shown = () => this.lobby.getByRole('log').locator('b, p').allTextContents()
    await expect.poll(shown, PATIENCE).toEqual(lines.flatMap((line) => line.split(': ')))
  }

  async expectOnline(...users: string[]): Promise<void> {
    await expect
      .poll(() => this.lobby.locator('li:has(.live) b').allTextContents(), PATIENCE)
      .toEqual(users)
  }

  async expectAlert(text: string): Promise<void> {
    await expect
      .poll(() => this.lobby.getByRole('alert').allTextContents(), PATIENCE)
      .toEqual([text])
  }

  /** Waits until the only answer has counted past a number, with none missing or repeated. @returns Its last number. */
  async countsPast(least: number): Promise<number> {
    await this.answers.getByText(counted(least + 1)).waitFor()
    const text = await this.answers.innerText()
    const { length } = text.split(' ')
    expect(text).toBe(counted(length))
    return length
  }

  /** Waits until the assistant has finished without an error. */
  async idle(): Promise<void> {
    await this.button('Stop').waitFor({ state: 'detached' })
    expect(await this.page.getByLabel('Assistant').getByRole('alert').count()).toBe(0)
  }

  /** The number of error badges that `next dev` shows. */
  badges(): Promise<number> {
    return this.page.locator('[data-next-badge][data-error="true"]').count()
  }

  /** Checks accessibility and width on a dark phone and a light desktop, and takes screenshots. */
  async inspect(name: string): Promise<void> {
    const { page } = this
    await page.evaluate(axe.source)
    for (const [size, colorScheme] of [
      [PHONE, 'dark'],
      [DESKTOP, 'light'],
    ] as const) {
      await page.setViewportSize(size)
      await page.emulateMedia({ colorScheme })
      await screenshot(page, `next-${name}-${size.width}`)
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(size.width)
      const check = `axe.run({ exclude: 'nextjs-portal' }).then(({ violations }) => violations)`
      expect(await page.evaluate(check)).toEqual([])
    }
  }
}
