/**
 * The task of every lock lab. A turn is one acquisition, identified by its `acquire` operation. It holds the lock until
 * it releases or loses it, and may write until the store has accepted a later turn's write.
 */
import { text } from '../../../common/text/text.ts';
import type { Model } from '../../../engine/checkers/core/model/model.ts';

export interface State {
  readonly holder: number | null;
  /** The turns whose writes the store may accept, in the order in which they acquired the lock. */
  readonly writers: readonly number[];
  readonly stored: string | null;
}

export interface Request {
  /** No client requests 'lose'. It stands for the end of a lease or session, or for a holder's reason to doubt it. */
  readonly name: 'acquire' | 'write' | 'release' | 'lose';
  readonly turn: number;
  readonly value?: string;
}

export const initial: State = { holder: null, writers: [], stored: null };

export const lockWording: Pick<Model<State, Request>, 'describeOperation' | 'describeState'> = {
  describeOperation: ({ name, value = '' }) => text(`${name}(${value})`, `${name}(${value})`),
  describeState: ({ stored }) =>
    stored ? text(`the value '${stored}'`, `值为 ${stored}`) : text('no write', '没有写入'),
};

/** @param reportsLoss Whether `release` must return whether the lock was still held. */
export const lockOutcomes =
  (reportsLoss: boolean): Model<State, Request>['outcomes'] =>
  (state, { name, turn, value = null }) => {
    const { holder, writers } = state;
    const isHeld = holder === turn;
    const freed = isHeld ? { ...state, holder: null } : state;
    if (name === 'acquire')
      return holder === null ? [{ state: { ...state, holder: turn, writers: [...writers, turn] } }] : [];
    if (name === 'lose') return isHeld ? [{ state: freed }] : [];
    if (name === 'release') return [{ result: reportsLoss ? isHeld : undefined, state: freed }];
    // Whether a holder had a reason to skip its write is for `checkWrites` to decide.
    const rejected = { result: false, state };
    if (!writers.includes(turn)) return [rejected];
    return [
      { result: true, state: { holder, writers: writers.slice(writers.indexOf(turn)), stored: value } },
      rejected,
    ];
  };
