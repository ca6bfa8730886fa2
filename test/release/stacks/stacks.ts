// What each framework's generator writes, and its stock commands. Only Nest's generator works without a download from its code host.

import { namedBlock } from '../../support/manual/named-blocks.ts'

export interface Stack {
  readonly name: string
  /** The heading of its recipe. Without one, `files` has the recipe. */
  readonly section?: string
  readonly packages: readonly string[]
  /** Arguments of `npx` that create the project in the working folder. */
  readonly generator?: readonly string[]
  readonly files: Readonly<Record<string, string>>
  /** The folder of the files that all recipes share. */
  readonly serverFolder: string
  /** The source of `userIdOf`'s parameter, and of the `Cookie` header in it. */
  readonly session: readonly [parameter: string, cookie: string]
  /** A change that the guide asks for in its text. */
  readonly adapt?: (text: string) => string
  readonly dev: string
  readonly build: string
  readonly start: string
  readonly check: readonly string[]
  /** Respcast is a development dependency, as is usual in SvelteKit, whose adapter then bundles it. */
  readonly bundlesRespcast?: boolean
  /** Its page is rendered in the browser. */
  readonly isSinglePage?: boolean
  /** The requests of a load that fails. Default 1. */
  readonly attempts?: number
}

const ICON = '<link rel="icon" href="data:," />'
const ON_PORT = '--host 127.0.0.1 --port $PORT'

const sveltekit = (major: number, tsconfig: object, adapt = (text: string) => text): Stack => ({
  name: `SvelteKit ${major}`,
  section: 'SvelteKit',
  packages: [
    ...(major === 2
      ? ['@sveltejs/kit@2', '@sveltejs/adapter-node@5']
      : ['@sveltejs/kit', '@sveltejs/adapter-node']),
    ...['@sveltejs/vite-plugin-svelte', 'svelte', 'svelte-check', 'typescript@6', 'vite'],
  ],
  files: {
    'vite.config.ts': `
      import adapter from '@sveltejs/adapter-node'
      import { sveltekit } from '@sveltejs/kit/vite'
      export default { plugins: [sveltekit({ adapter: adapter() })] }`,
    'tsconfig.json': JSON.stringify({
      ...tsconfig,
      compilerOptions: { strict: true, skipLibCheck: true },
    }),
    'src/app.html': `<!doctype html><head>${ICON}%sveltekit.head%</head><body data-sveltekit-preload-data="hover"><div>%sveltekit.body%</div></body>`,
    'src/routes/static/+page.server.ts': `
      import { prerendered } from '#lib/server/prerender.js'
      export const prerender = true
      export const load = async () => ({ text: await prerendered() })`,
    'src/routes/static/+page.svelte':
      '<script lang="ts">const { data } = $props()</script>{data.text}',
    'src/routes/api/control/+server.ts': `
      import { control } from '#lib/server/control.js'
      export const POST = async ({ url }) => new Response(await control(url.href))`,
  },
  serverFolder: 'src/lib/server',
  session: ["event: import('@sveltejs/kit').RequestEvent", "event.request.headers.get('cookie')"],
  adapt,
  dev: `vite dev ${ON_PORT}`,
  build: 'vite build',
  start: 'node build',
  bundlesRespcast: major === 2,
  check: ['svelte-kit sync', 'svelte-check --fail-on-warnings'],
})

export const SVELTEKIT = sveltekit(3, { extends: '$app/tsconfig', include: ['src'] })

export const SVELTEKIT_2 = sveltekit(2, { extends: './.svelte-kit/tsconfig.json' }, (text) =>
  text.replaceAll('#lib', '$lib'),
)

export const NUXT: Stack = {
  name: 'Nuxt',
  section: 'Nuxt',
  packages: ['nuxt', 'vue', 'vue-router', 'vue-tsc', 'typescript@6'],
  files: {
    'nuxt.config.ts': `export default defineNuxtConfig({ compatibilityDate: '2025-07-15', routeRules: { '/static': { prerender: true } } })`,
    'tsconfig.json': JSON.stringify({
      files: [],
      references: ['app', 'server', 'shared', 'node'].map((part) => ({
        path: `./.nuxt/tsconfig.${part}.json`,
      })),
    }),
    'public/favicon.ico': '',
    'app/app.vue': '<template><NuxtPage /></template>',
    'app/pages/static.vue': `<script setup lang="ts">const { data } = await useFetch('/api/static')</script><template><p>{{ data }}</p></template>`,
    'server/api/static.get.ts': 'export default defineEventHandler(prerendered)',
    'server/api/control.post.ts':
      'export default defineEventHandler((event) => control(event.path))',
  },
  serverFolder: 'server/utils',
  session: ["event: import('h3').H3Event", "getHeader(event, 'cookie')"],
  dev: `nuxt dev ${ON_PORT}`,
  build: 'nuxt build',
  start: 'node .output/server/index.mjs',
  check: ['nuxt typecheck'],
  // $fetch repeats a failed request once.
  attempts: 2,
}

export const REACT_ROUTER: Stack = {
  name: 'React Router',
  section: 'React Router',
  packages: [
    ...['react-router', '@react-router/node', '@react-router/serve', '@react-router/dev', 'isbot'],
    ...['react', 'react-dom', '@types/react', '@types/react-dom', 'typescript', 'vite'],
  ],
  files: {
    'vite.config.ts': `
      import { reactRouter } from '@react-router/dev/vite'
      export default { plugins: [reactRouter()] }`,
    // The build then runs a server of its own.
    'react-router.config.ts': `export default { ssr: true, prerender: ['/', '/static'] }`,
    'tsconfig.json': JSON.stringify({
      include: ['app/**/*', 'app/.server/**/*', '.react-router/types/**/*'],
      compilerOptions: {
        ...{ module: 'es2022', moduleResolution: 'bundler', target: 'es2022', jsx: 'react-jsx' },
        ...{ strict: true, skipLibCheck: true, noEmit: true, verbatimModuleSyntax: true },
        types: ['node', 'vite/client'],
        rootDirs: ['.', './.react-router/types'],
      },
    }),
    'app/root.tsx': `
      import { Outlet, Scripts } from 'react-router'
      export default () => <html><head>${ICON}</head><body><Outlet /><Scripts /></body></html>`,
    'app/routes/static.tsx': `
      import { prerendered } from '../.server/prerender.js'
      export const loader = () => prerendered()
      export default ({ loaderData }: { loaderData: string }) => <p>{loaderData}</p>`,
    'app/routes/control.ts': `
      import { control } from '../.server/control.js'
      export const action = ({ request }: { request: Request }) => control(request.url)`,
  },
  serverFolder: 'app/.server',
  session: ['request: Request', "request.headers.get('cookie')"],
  adapt: (text) =>
    text.replace(
      '] satisfies RouteConfig',
      "route('api/control', 'routes/control.ts'), route('static', 'routes/static.tsx')$&",
    ),
  dev: `react-router dev ${ON_PORT}`,
  build: 'react-router build',
  start: 'react-router-serve build/server/index.js',
  check: ['react-router typegen', 'tsc'],
}

export const ASTRO: Stack = {
  name: 'Astro',
  section: 'Astro',
  packages: ['astro', '@astrojs/node', '@astrojs/check', 'typescript@6'],
  files: {
    'astro.config.mjs': `
      import node from '@astrojs/node'
      export default { output: 'server', adapter: node({ mode: 'standalone' }) }`,
    'tsconfig.json': JSON.stringify({
      extends: 'astro/tsconfigs/strict',
      include: ['.astro/types.d.ts', 'src'],
      compilerOptions: { types: ['node'] },
    }),
    'public/favicon.ico': '',
    'src/pages/static.astro': `---
      import { prerendered } from '../server/prerender.js'
      export const prerender = true
      \n---\n<p>{await prerendered()}</p>`,
    'src/pages/api/control.ts': `
      import { control } from '../../server/control.js'
      export const POST = async ({ url }: { url: URL }) => new Response(await control(url.href))`,
  },
  serverFolder: 'src/server',
  session: ["context: import('astro').APIContext", "context.request.headers.get('cookie')"],
  dev: `astro dev ${ON_PORT}`,
  build: 'astro build',
  start: 'node dist/server/entry.mjs',
  check: ['astro check'],
}

export const NEST: Stack = {
  name: 'NestJS',
  section: 'NestJS',
  packages: [],
  generator: [
    ...['--yes', '@nestjs/cli', 'new', 'application', '--directory=.', '--package-manager=npm'],
    ...['--skip-install', '--skip-git', '--skip-skills', '--no-observe', '--no-interactive'],
  ],
  files: {
    'src/app.module.ts': `
      import { Module } from '@nestjs/common'
      import { AppController } from './app.controller.js'
      import { AppService } from './app.service.js'
      import { OrdersController } from './orders.controller.js'
      import { PageController } from './page.controller.js'
      @Module({ controllers: [AppController, OrdersController, PageController], providers: [AppService] })
      export class AppModule {}`,
    'src/page.controller.ts': `
      import { readFileSync } from 'node:fs'
      import { Controller, Get, Header, Param, Post, Req } from '@nestjs/common'
      import { control } from './control.js'
      @Controller()
      export class PageController {
        @Post('api/control') control(@Req() { url }: { url: string }) { return control(url) }
        @Get('orders/:org') page() { return readFileSync('frontend/index.html', 'utf8') }
        @Get('orders.js') @Header('content-type', 'text/javascript')
        script() { return readFileSync('frontend/orders.js', 'utf8') }
        @Get('client/:name') @Header('content-type', 'text/javascript')
        client(@Param('name') name: string) { return readFileSync('node_modules/respcast/dist/client/' + name, 'utf8') }
      }`,
    'frontend/index.html': `<!doctype html>${ICON}<p role="status"></p><main><p></p><ul></ul></main>
      <script type="importmap">{ "imports": { "respcast/client": "/client/client.js" } }</script>
      <script>
        const $ = (selector) => document.querySelector(selector)
        const rowOf = ({ title }) => Object.assign(document.createElement('li'), { textContent: title })
        const showOrders = (orders) => $('ul').replaceChildren(...orders.map(rowOf))
        const showViewers = (users) => $('main p').replaceChildren('Viewing: ' + users.join(', '))
        const showStatus = (status) => $('[role=status]').replaceChildren(status)
      </script>
      <script type="module" src="/orders.js"></script>`,
  },
  serverFolder: 'src',
  session: ["request: import('express').Request", 'request.headers.cookie'],
  adapt: (text) => text.replace('process.env.PORT ?? 3000', "$&, '127.0.0.1'"),
  dev: 'nest start --watch',
  build: 'nest build',
  start: 'node dist/main',
  check: ['tsc -p tsconfig.build.json --noEmit'],
  isSinglePage: true,
}

const ofNodeGuide = (file: string) => namedBlock('docs/start/node.md', file)

/** The guide for a server of your own. Its surroundings have the endpoint and links of the other recipes. */
const react = (name: string, list: string): Stack => ({
  name,
  packages: ['express', 'zod', 'react', 'react-dom', '@tanstack/react-query', 'vite', 'tsx'],
  files: {
    ...Object.fromEntries(
      ['channels.ts', 'live.tsx', 'list.tsx', 'table.tsx'].map((file) => [file, ofNodeGuide(file)]),
    ),
    'server.ts': `${ofNodeGuide('server.ts')}export { app, respcast }`,
    'respcast.ts': `export { respcast } from './server.ts'`,
    'main.ts': `
      import express from 'express'
      import { app } from './server.ts'
      import { control } from './control.ts'
      import { loadOrders } from './orders.ts'
      import { userIdOf } from './session.ts'
      app.post('/api/control', async ({ url }, response) => response.send(await control(url)))
      app.get('/api/orders/:org', async (request, response) => {
        const list = await loadOrders(await userIdOf(request), request.params.org, new URLSearchParams(request.query))
        response.status(list ? 200 : 403).json(list)
      })
      app.get('/orders/:org', (_request, response) => response.sendFile('index.html', { root: 'dist' }))
      app.use(express.static('dist'))`,
    'index.html': `<!doctype html>${ICON}<div id="root"></div><script type="module" src="/main.tsx"></script>`,
    'main.tsx': `
      import { QueryClient, QueryClientProvider } from '@tanstack/react-query'
      import { useEffect, useState } from 'react'
      import { createRoot } from 'react-dom/client'
      import { Live } from './live.tsx'
      import ${list}
      function App() {
        const [search, setSearch] = useState(location.search)
        useEffect(() => addEventListener('popstate', () => setSearch(location.search)), [])
        function follow(event) {
          event.preventDefault()
          history.pushState(null, '', event.target.href)
          setSearch(location.search)
        }
        const { status = 'all', page = 1 } = Object.fromEntries(new URLSearchParams(search))
        const links = { All: 'all', Open: 'open', Next: status + '&page=' + (Number(page) + 1) }
        return <>
          <nav>{Object.entries(links).map(([text, to]) => <a key={text} href={'?status=' + to} onClick={follow}>{text} </a>)}</nav>
          <Orders org="acme" filter={status} page={Number(page)} />
        </>
      }
      createRoot(document.getElementById('root')).render(
        <QueryClientProvider client={new QueryClient()}><Live userId={document.cookie.slice(5)}><App /></Live></QueryClientProvider>,
      )`,
  },
  serverFolder: '.',
  session: ["request: import('express').Request", 'request.headers.cookie'],
  adapt: (text) => text.replace('listen(3000)', "listen(Number(process.env.PORT), '127.0.0.1')"),
  dev: 'tsx watch main.ts',
  build: 'vite build',
  start: 'node --import tsx main.ts',
  check: [],
  isSinglePage: true,
})

export const REACT = react('React', "{ OrderList as Orders } from './list.tsx'")

// TanStack Query retries a failed request three times.
export const TANSTACK = { ...react('TanStack Query', "{ Orders } from './table.tsx'"), attempts: 4 }
