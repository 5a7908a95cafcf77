/** Checks that the running servers are recent enough for a lab. */

import type { LabInfo } from '../../common/protocol/catalogue.ts';
import type { RuntimeKind } from '../../common/protocol/settings.ts';
import type { ServerKind } from '../../common/servers/server-kinds.ts';
import { HumanError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { ServerSet } from '../../engine/servers/server-set.ts';
import { isOlder } from '../../servers/core/versions.ts';
import { servers } from '../../servers/registry.ts';

const newer: Record<RuntimeKind, (kind: ServerKind) => Text> = {
  processes: (kind) =>
    text(
      `Install a newer version from ${servers[kind].executable.origin.home}, or choose the "containers" runtime.`,
      `请从 ${servers[kind].executable.origin.home} 安装更新的版本，或把运行方式改为“containers”。`,
    ),
  containers: (kind) =>
    text(
      `Choose a newer image in the setting distributedLab.images.${kind}.`,
      `请在设置项 distributedLab.images.${kind} 中换一个更新的镜像。`,
    ),
  external: (kind) =>
    text(
      `Set distributedLab.external.${kind} to the address of a newer server, or choose another runtime.`,
      `请在 distributedLab.external.${kind} 中填写更新版本的地址，或换一种运行方式。`,
    ),
};

/** @throws HumanError 'server-too-old' if a server is older than the lab requires. */
export function requireServerVersions(wanted: LabInfo['services'], services: ServerSet): void {
  for (const { id, version: needed = '' } of wanted) {
    const node = services.node(id);
    if (!node || !services.runtime || !isOlder(node.version, needed)) continue;
    throw new HumanError(
      'server-too-old',
      text(
        `${id} is running ${node.kind} ${node.version}, but this lab needs ${needed} or later.`,
        `${id} 是 ${node.kind} ${node.version}，而这个实验需要 ${needed} 或更新版本。`,
      ),
      newer[services.runtime.kind](node.kind),
    );
  }
}
