/** The interface to a running inspection, used by the CLI and the editor. */
import type { SandboxFault } from '../common/protocol/inspector/controls.ts';
import type { SandboxKind } from '../common/protocol/inspector/records.ts';
import type { Inspector } from './inspector.ts';

export interface Session {
  readonly inspector: Inspector;
  /** Samples every connected server now and publishes the result. */
  refresh(): Promise<void>;
  /** Safe to call twice. */
  close(): Promise<void>;
}

export interface Sandbox extends Session {
  /** The URLs contain passwords. */
  readonly connections: readonly {
    readonly server: string;
    readonly kind: SandboxKind;
    readonly url: string;
    readonly jdbcUrl?: string;
  }[];
  /**
   * Returns the variables to add to `inherited` so that a program connects to the sandbox and reports its source lines.
   */
  environment(inherited: Readonly<Record<string, string | undefined>>): Record<string, string>;
  /** @throws HumanError when the target no longer exists or does not support the fault */
  inject(fault: SandboxFault): Promise<void>;
}
