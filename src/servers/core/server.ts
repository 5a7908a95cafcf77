import type { Text } from '../../protocol/text.ts';
import type { ServerAdmin } from './admin.ts';
import type { ContainerFactory } from './container.ts';
import type { ServerExecutable } from './executable.ts';

/** A server type. Each server's folder exports one as `server` from its `server.ts`. */
export interface ServerDefinition<Admin extends ServerAdmin = ServerAdmin> {
  /** Checks, resets and observes a running server. */
  readonly admin: Admin;
  /** Runs the server as a local process. */
  readonly executable: ServerExecutable;
  /** Configures the server's image. */
  readonly container: ContainerFactory;
  /**
   * Downloads additional files, unless they are cached.
   * @throws HumanError 'not-fetched' if a download fails.
   */
  fetch?(signal: AbortSignal, progress: (progress: { text: Text; fraction: number }) => void): Promise<void>;
}
