import type { Text } from '../../protocol/text.ts';
import type { ContainerFactory } from '../container.ts';
import type { Program } from '../program.ts';
import type { Service } from '../service.ts';

/** A server type. Each server's folder exports one as `server` from its `server.ts`. */
export interface Server<Admin extends Service = Service> {
  /** Checks, resets and observes a running server. */
  readonly service: Admin;
  /** Runs the server as a local process. */
  readonly program: Program;
  /** Configures the server's image. */
  readonly container: ContainerFactory;
  /** Downloads additional files, unless they are cached. @throws HumanError 'not-fetched' */
  fetch?(signal: AbortSignal, progress: (progress: { text: Text; fraction: number }) => void): Promise<void>;
}
