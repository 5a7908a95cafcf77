import { resolve } from 'node:path';
import { scaffoldApp } from '../../break-my-service/service-file/scaffold.ts';
import { defaultAppFile } from '../../break-my-service/service-file/schema.ts';
import { text } from '../../common/protocol/text.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import { printResult } from '../output/output.ts';

/** `dlab init` */
export async function init(): Promise<number> {
  const { file, created } = await scaffoldApp(process.cwd(), language);
  const result = created
    ? text(`Created ${defaultAppFile}.`, `已创建 ${defaultAppFile}。`)
    : text(`${defaultAppFile} already exists and was not changed.`, `${defaultAppFile} 已存在，未做改动。`);
  const command = `dlab break --app ${defaultAppFile}`;
  const next = text(`Describe your service in it, then run: ${command}`, `请在其中描述你的服务，然后运行：${command}`);
  printResult({ file: resolve(file), created }, [result[language], next[language]]);
  return 0;
}
