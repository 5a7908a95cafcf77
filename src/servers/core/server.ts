import type { ServerKind } from '../../common/servers/server-kinds.ts';
import type { Text } from '../../common/text/text.ts';
import type { Interceptor } from '../network/link.ts';
import type { ServerAdmin, ServerProbe } from './admin.ts';
import type { ContainerFactory } from './container.ts';
import type { ServerExecutable } from './executable.ts';
import type { TimeSkipSupport } from './time-skip.ts';

/** Defines a server type. The `server.ts` file in each server's folder exports its definition as `server`. */
export interface ServerDefinition<Admin extends ServerProbe = ServerAdmin> {
  /** Checks, resets and observes a running server. */
  readonly admin: Admin;
  /** Runs the server as a local process. */
  readonly executable: ServerExecutable;
  /** Creates the server's container configuration. */
  readonly container: ContainerFactory;
  /** The server whose image is used if this server's image cannot be pulled. It must already be present. */
  readonly fallback?: ServerKind;
  /** Absent if a time skip changes nothing on the server. */
  readonly timeSkip?: TimeSkipSupport;
  /** Creates the interceptor through which a link can expire its client's session. */
  sessionTap?(): Interceptor;
  /**
   * Downloads additional files, unless they are cached.
   * @throws HumanError 'not-fetched' if a download fails.
   */
  fetch?(signal: AbortSignal, progress: (progress: { text: Text; fraction: number }) => void): Promise<void>;
}
