/** The labs of the window's workspace, beside ours: read anew whenever one is to be opened or run. */
import { findLabs, infosOf } from '../authoring/find.ts';
import type { Lab } from '../engine/lab.ts';
import type { Laboratory } from '../engine/laboratory.ts';
import { idOf, unknown } from '../engine/lookup.ts';
import type { LabInfo } from '../protocol/catalogue.ts';
import { errorOf } from '../protocol/errors.ts';
import type { WorkspaceLabs } from '../protocol/host.ts';

export class Workspace {
  readonly #laboratory: Laboratory;
  readonly #labs: readonly Lab[];
  readonly #catalogue: readonly LabInfo[];
  #offered: readonly Lab[];
  #folders: readonly string[] = [];

  /**
   * @param labs ours
   * @param catalogue of ours
   */
  constructor(laboratory: Laboratory, labs: readonly Lab[], catalogue: readonly LabInfo[]) {
    this.#laboratory = laboratory;
    this.#labs = labs;
    this.#offered = labs;
    this.#catalogue = catalogue;
  }

  /** Takes these folders for the workspace's, and tells what labs are there. */
  async look(folders: readonly string[]): Promise<WorkspaceLabs> {
    this.#folders = folders;
    return this.#read();
  }

  /**
   * Has the laboratory offer the labs as they are on the disk now.
   * @param wanted the one that is to be opened or run
   * @throws HumanError 'broken-lab', 'bad-guide' when it cannot be read any more
   */
  async refresh(wanted: string | undefined): Promise<void> {
    if (this.#folders.length === 0 || this.#labs.some(({ id }) => id === wanted)) return;
    const { broken } = await this.#read();
    const unread = broken.find(({ id }) => id === wanted);
    if (unread) throw errorOf(unread.error);
  }

  /** A built-in lab, or a workspace lab as it was last read. @throws HumanError 'unknown-lab' */
  lab(id: string): Lab {
    const lab = this.#offered.find((known) => known.id === id);
    if (!lab) throw unknown('lab', id, this.#offered.map(idOf));
    return lab;
  }

  async #read(): Promise<WorkspaceLabs> {
    const taken = this.#labs.map(({ id }) => id);
    const found = await findLabs(this.#folders, taken);
    const infos = infosOf(found);
    this.#offered = [...this.#labs, ...found.labs.map(({ lab }) => lab)];
    this.#laboratory.offer(this.#offered, [...this.#catalogue, ...infos]);
    return { labs: infos, broken: [...found.broken] };
  }
}
