/** What the last search in a lab has found: one more scene of the lab. */
import type { LabInfo, SceneInfo } from '../protocol/catalogue.ts';
import type { Lab, Scene } from './lab.ts';

export class Found {
  #scene: Scene | undefined;
  #info: SceneInfo | undefined;

  /** Takes the place of what was found before. */
  take(scene: Scene, info: SceneInfo): void {
    this.#scene = scene;
    this.#info = info;
  }

  forget(): void {
    this.#scene = undefined;
    this.#info = undefined;
  }

  /** What is told of a lab, with that scene. */
  described(lab: LabInfo): LabInfo {
    return this.#info ? { ...lab, scenes: [...lab.scenes, this.#info] } : lab;
  }

  /** A lab with that scene. */
  within(lab: Lab): Lab {
    return this.#scene ? { ...lab, scenes: [...lab.scenes, this.#scene] } : lab;
  }
}
