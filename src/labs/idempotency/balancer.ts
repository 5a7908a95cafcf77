/** A round-robin load balancer for the five instances. A request with no response is retried on the next instance. */
import type { CallFailure, PartTools } from 'distributed-lab';
import type { Answer, Payment } from './charge.ts';
import { instances } from './instances.ts';

/** The maximum number of attempts per payment, and the delay between attempts in milliseconds. */
const maxAttempts = 15;
const retryDelay = 100;

export const balancer = ({ call, pause }: PartTools) => {
  let payments = 0;

  /** Sends a payment to an instance. Returns undefined if no response arrives, which leaves the outcome unknown. */
  async function ask(instance: string, payment: Payment): Promise<Answer | undefined> {
    try {
      return await call<Answer>(instance, 'pay', payment);
    } catch (error) {
      if (!(error as CallFailure).answered) return undefined;
      // Extract the message of the error that the instance's code threw.
      const thrown = (error as Error).message.replace(/^.*? with an error: /, '');
      return { status: 500, body: { error: thrown } };
    }
  }

  return {
    /** Sends a payment, retrying if there is no response or the status is 409 (in progress). */
    async pay(payment: Payment): Promise<Answer> {
      const first = payments++;
      for (let tries = 0; ; tries += 1) {
        const instance = instances[(first + tries) % instances.length] as string;
        const answer = await ask(instance, payment);
        if (answer && answer.status !== 409) return answer;
        if (tries === maxAttempts - 1) return answer ?? { status: 504, body: { error: 'No instance responded.' } };
        await pause(retryDelay);
      }
    },
  };
};
