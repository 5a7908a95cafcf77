import { readFile } from 'node:fs/promises';
import type { LabInfo } from '../../protocol/catalogue.ts';
import { HumanError } from '../../protocol/errors.ts';
import { text } from '../../protocol/text.ts';

/**
 * Reads the labs that the build wrote down, so that trees and palettes need no lab process.
 * @throws HumanError 'no-catalogue' when the extension is damaged
 */
export async function readCatalogue(file: string): Promise<readonly LabInfo[]> {
  // Imported here so that activation does not load valibot.
  const { readLabs } = await import('../processes/message-validation.ts');
  try {
    return readLabs(await readFile(file, 'utf8'));
  } catch (error) {
    throw new HumanError(
      'no-catalogue',
      text('The list of labs cannot be read: the extension is damaged.', '无法读取实验目录：扩展已损坏。'),
      text('Install the extension again.', '请重新安装扩展。'),
      { cause: error },
    );
  }
}

/** @throws HumanError 'unknown-lab' */
export function findLab(labs: readonly LabInfo[], id: string): LabInfo {
  const lab = labs.find((candidate) => candidate.id === id);
  if (lab) return lab;
  const known = labs.map((candidate) => candidate.id).join(', ');
  throw new HumanError(
    'unknown-lab',
    text(`There is no lab ${id}.`, `没有名为 ${id} 的实验。`),
    text(`Labs: ${known}.`, `现有实验：${known}。`),
  );
}
