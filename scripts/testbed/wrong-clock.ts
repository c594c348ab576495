/** Loaded before an agent: sets the clock of its machine so many milliseconds ahead as a file says at the moment. */
import { readFileSync } from 'node:fs'

const file = process.env.WRONG_CLOCK_FILE!
const right = Date.now.bind(Date)
Date.now = () => right() + Number(readFileSync(file, 'utf8'))
