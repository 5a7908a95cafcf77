/** The exports of `distributed-lab/history`. */
export { parseHistory, type ReadHistory, readHistory } from '../../common/history/read.ts';
