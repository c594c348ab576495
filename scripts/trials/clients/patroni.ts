/** Installs Patroni with a Python of its own. */
import { join } from 'node:path'
import { fromConda, installed } from './bed.ts'

const packages = ['patroni[kubernetes]==4.1.6', 'psycopg2-binary==2.9.13']

/** `modules` belongs in `PYTHONPATH`. */
export function installPatroni(): { readonly python: string; readonly modules: string } {
  const python = join(fromConda('python', '3.15'), 'python3')
  const pip = [python, '-m', 'pip', 'install', '--quiet', ...packages, '--target']
  return { python, modules: installed('patroni', (directory) => [...pip, directory]) }
}
