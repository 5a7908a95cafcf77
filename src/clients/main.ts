/** Starts a client from source. The packaged client starts from src/clients/packaged.ts. */
import { takePart } from './client.ts';

takePart({ importFile: (url) => import(url) });
