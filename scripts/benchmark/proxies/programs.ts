/** The programs with which proxies are measured: nginx as the server, and wrk as the client. */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const ticksPerSecond = 100

/** Says which of the programs are missing, if any are. */
export function hasPrograms(part: string, programs: readonly string[]): boolean {
  const missing = programs.filter((name) => spawnSync('which', [name]).status !== 0)
  if (missing.length > 0)
    process.stderr.write(`skipped: the part ${part} needs ${missing.join(', ')}\n`)
  return missing.length === 0
}

/** Returns the path of the file. */
export function written(directory: string, name: string, text: string): string {
  const file = join(directory, name)
  writeFileSync(file, text)
  return file
}

/** The server answers each request with 600 bytes. */
export const nginxSettings = (directory: string, listen: string) => `daemon off;
worker_processes 1;
pid ${directory}/nginx.pid;
error_log /dev/null;
events { worker_connections 1024; }
http {
  access_log off;
  keepalive_requests 1000000000;
  server { listen ${listen}; location / { return 200 '${'x'.repeat(600)}'; } }
}
`

/** Reads what wrk has printed. Throws if a request has failed, since failures are faster than answers. */
export function requestsIn(said: string): { count: number; perSecond: number } {
  if (/Non-2xx|Socket errors/.test(said)) throw new Error(`some requests have failed: ${said}`)
  return {
    count: Number(/(\d+) requests in/.exec(said)![1]),
    perSecond: Number(/Requests\/sec:\s+([\d.]+)/.exec(said)![1]),
  }
}

export function cpuSeconds(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ')
  return (Number(fields[11]) + Number(fields[12])) / ticksPerSecond
}
