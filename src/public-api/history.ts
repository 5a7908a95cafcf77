/** The exports of `distributed-lab/history`. */
export { parseHistory, type ReadHistory, readHistory } from '../history/read.ts';
