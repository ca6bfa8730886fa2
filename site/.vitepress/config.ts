import { join } from 'node:path'
import { slug } from 'github-slugger'
import { defineConfig } from 'vitepress'
import { checkAnchors } from './anchors.ts'
import { writeLlmsText } from './llms.ts'
import { diagrams, fileNames, literalCode, repositoryLinks } from './markdown.ts'
import { HOME, INDEX, read, ROOT, SECTIONS } from './pages.ts'
import { SEARCH } from './search.ts'

const { description, version } = JSON.parse(read('package.json')) as {
  description: string
  version: string
}

const icon = `data:image/svg+xml,${encodeURIComponent(read('web/console/favicon.svg'))}`

export default defineConfig({
  title: 'Respcast',
  description,
  head: [['link', { rel: 'icon', href: icon }]],
  srcDir: ROOT,
  srcExclude: ['test/**', 'scripts/**'],
  outDir: 'dist',
  rewrites: { [HOME]: 'index.md' },
  metaChunk: true,
  markdown: {
    // Anchors and braces, as in `user:{sub}`, must mean what they mean on a code host.
    anchor: { slugify: (heading) => slug(heading) },
    attrs: { disable: true },
    languageAlias: {
      conf: 'shellscript',
      redis: 'ini',
      haproxy: 'nginx',
      caddyfile: 'nginx',
      jinja: 'html',
    },
    config: (md) => void md.use(diagrams).use(fileNames).use(literalCode).use(repositoryLinks),
  },
  themeConfig: {
    logo: icon,
    nav: [
      { text: 'Get started', link: '/docs/start/node' },
      { text: 'Index', link: `/${INDEX}` },
      { text: 'Troubleshooting', link: '/docs/guides/troubleshooting' },
      { text: 'Commands', link: '/docs/reference/commands' },
      { text: version, link: '/CHANGELOG' },
    ],
    sidebar: SECTIONS.map(({ title, pages }, at) => ({
      text: title,
      collapsed: at > 1,
      items: pages.map(({ text, path }) => ({ text, link: `/${path}` })),
    })),
    outline: [2, 3],
    search: { provider: 'local', options: SEARCH },
  },
  vite: {
    // The pages are outside this package, and would otherwise import the repository's Vue, or none.
    resolve: { alias: { vue: join(ROOT, 'site/node_modules/vue') } },
    // Mermaid and the search index are large, and load on demand.
    build: { chunkSizeWarningLimit: 2000 },
  },
  buildEnd({ outDir, site }) {
    checkAnchors(outDir, site.base)
    writeLlmsText(outDir)
  },
})
