/**
 * Builds the console from `node/console/` into `dist/node/console/`, where agents find it. By itself it takes a second, and
 * a page that is loaded again shows the change: `node scripts/build-console.mjs`.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { brotliCompressSync, gzipSync } from 'node:zlib'
import { build } from 'vite'

const outDir = 'dist/node/console'

// Shared modules compress better together than as dozens of small files. The terminal loads only the first group.
const groups = [
  {
    name: 'client',
    test: /node\/(console\/data\/client|client\/requests)\.ts$|preload-helper/,
    priority: 1,
  },
  {
    name: 'shared',
    test: /node\/(client|console\/(data|parts))\/[\w-]+\.tsx?$|console\/\w+\/condition\.ts$/,
    minShareCount: 2,
  },
]

await build({
  configFile: false,
  root: 'node/console',
  base: './',
  oxc: { jsx: { runtime: 'automatic', importSource: 'preact' } },
  build: {
    outDir: `../../${outDir}`,
    rolldownOptions: {
      input: ['node/console/index.html', 'node/console/terminal.html'],
      output: { codeSplitting: { groups } },
    },
    emptyOutDir: true,
    target: 'es2023',
    // These know `light-dark()`, which keeps both themes in one line for each token.
    cssTarget: ['chrome123', 'firefox120', 'safari17.5'],
    // The content security policy refuses what is written into the page.
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    reportCompressedSize: false,
    chunkSizeWarningLimit: 1000,
  },
  logLevel: 'warn',
})

// Agents send these as they are. Browsers take Brotli from this machine and by HTTPS only, and gzip from everywhere.
for (const name of readdirSync(`${outDir}/assets`).filter((name) => /\.(js|css)$/.test(name))) {
  const content = readFileSync(`${outDir}/assets/${name}`)
  writeFileSync(`${outDir}/assets/${name}.br`, brotliCompressSync(content))
  writeFileSync(`${outDir}/assets/${name}.gz`, gzipSync(content, { level: 9 }))
}
