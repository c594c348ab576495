/** Becomes `dist/node/main.js`. Only the pack has the agent. Other commands start sooner from their own files. */
const words = process.argv.slice(2)
const { main } = words.includes('agent')
  ? (await import('./agent.js')).default
  : await import('./cli/main.js')
await main(words)
