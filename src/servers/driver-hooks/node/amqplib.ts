/** amqplib queues the frames of each channel, and writes them in a later turn of the event loop. */
import type { Socket } from 'node:net';
import type { Writable } from 'node:stream';
import { captureOrigin } from './capture.ts';
import { afterMethod, beforeMethod, type Class, type ModuleHook, safely, wrapMethod } from './patch.ts';
import { runHandler } from './request-context.ts';
import { queuedChunks } from './sockets.ts';

interface Connection {
  readonly stream: Socket;
  readonly channels: readonly { readonly buffer: Writable }[];
}

function hookConnection({ Connection: { prototype } }: { Connection: Class }): void {
  afterMethod<Connection, number>(prototype, 'freshChannel', ({ channels }, number) =>
    beforeMethod(channels[number]?.buffer ?? {}, 'write', (_buffer, [chunk]) => {
      const origin = captureOrigin('call');
      if (origin) queuedChunks.set(chunk as Buffer, origin);
    }),
  );
}

/** The task's name lets Break My Service match the handler's commands with the delivery. */
function hookChannel({ BaseChannel: { prototype } }: { BaseChannel: Class }): void {
  wrapMethod<{ connection: Connection; ch: number }>(prototype, 'dispatchMessage', (dispatch, channel, args) => {
    const { deliveryTag } = args[0] as { deliveryTag?: number };
    const id = safely(() => `message:${channel.connection.stream.localPort}.${channel.ch}.${deliveryTag}`);
    return id && deliveryTag ? runHandler(id, dispatch, channel, args) : dispatch.apply(channel, args);
  });
}

export const amqplibHooks: readonly ModuleHook[] = [
  [/\/amqplib\/lib\/connection\.js$/, hookConnection],
  [/\/amqplib\/lib\/channel\.js$/, hookChannel],
];
