/** A worker thread that runs the trials of `starling size`. */
import { parentPort, workerData } from 'node:worker_threads'
import { runTrial, type Trial } from '../sizing/trial.ts'

parentPort!.on('message', (trial: Trial) => parentPort!.postMessage(runTrial(workerData, trial)))
