/** Starts a client from source. The packaged client starts from src/engine/clients/bundled-main.ts. */
import { runClientProcess } from './client-process.ts';

runClientProcess({ importFile: (url) => import(url) });
