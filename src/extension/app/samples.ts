/** The sample program and services. The build copies them from sample/ to dist/samples/. */
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createAtomically } from '../../common/platform/files/create-atomically.ts';
import { notWritable } from '../../common/text/errors.ts';
import { type Language, text } from '../../common/text/text.ts';
import { commentsIn } from '../../course/exercises/comment-language.ts';
import { isSampleSource } from '../../course/exercises/sample-files.ts';

const needsNode = text(
  'Requires Node.js. The first run installs its npm packages.',
  '需要 Node.js，首次运行时会安装所需的 npm 包。',
);
const shopTopics = text('Locks and database transactions', '锁与数据库事务');

export const sampleProgram = {
  folder: 'shop',
  file: 'shop.mjs',
  setup: text(
    'In the sandbox terminal, run "cd shop", "npm install" and "node shop.mjs --unlock-early". Requires Node.js.',
    '请在沙箱终端中依次运行“cd shop”、“npm install”和“node shop.mjs --unlock-early”。需要 Node.js。',
  ),
} as const;

/** The last step of the core path. Its service file has no scenarios. */
export const recordedSample = {
  folder: 'shop-express',
  file: 'record.app.json',
  task: text(
    'Open the shop and click each button as ann, then change the customer to bob and click them again. Choose Finish and test, and read the report.',
    '请打开商店页面，以 ann 的身份把每个按钮各点一次，再把顾客（Customer）改为 bob 重复一遍。然后选择“结束并测试”，并阅读报告。',
  ),
} as const;

export const sampleServices = [
  {
    folder: 'shop-express',
    title: text('Express shop', 'Express 商店'),
    topics: shopTopics,
    setup: needsNode,
  },
  {
    folder: 'shop-spring',
    title: text('Spring Boot shop', 'Spring Boot 商店'),
    topics: shopTopics,
    setup: text('Requires Maven and JDK 17 or later.', '需要 Maven 和 JDK 17 或更高版本。'),
  },
  {
    folder: 'orders-express',
    title: text('Express order service', 'Express 订单服务'),
    topics: text('Calls between services, idempotency and compensation', '服务间调用、幂等与补偿'),
    setup: needsNode,
  },
  {
    folder: 'points-express',
    title: text('Express loyalty service', 'Express 积分服务'),
    topics: text('RabbitMQ messages, the outbox and the inbox', 'RabbitMQ 消息、本地消息表与防重表'),
    setup: needsNode,
  },
] as const;

/** Copies a sample's file or folder, with its comments and output in one language. Existing files are kept. */
export function copyInLanguage(source: string, target: string, language: Language): void {
  if (statSync(source).isDirectory()) {
    for (const name of readdirSync(source).filter(isSampleSource))
      copyInLanguage(join(source, name), join(target, name), language);
  } else if (!existsSync(target)) {
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, commentsIn(readFileSync(source, 'utf8'), language, source));
  }
}

/**
 * Copies a sample to a new folder in `root`. Returns false, and changes nothing, if that name is taken.
 * @throws HumanError 'not-writable'
 */
export async function copySample(dist: string, folder: string, root: string, language: Language): Promise<boolean> {
  const target = join(root, folder);
  if (existsSync(target)) return false;
  const fill = async (staging: string): Promise<void> =>
    copyInLanguage(join(dist, 'samples', folder), staging, language);
  await createAtomically(target, fill, 0o777).catch((error) => Promise.reject(notWritable(target, error)));
  return true;
}
