/**
 * The connection through which Break My Service asks a program what it has scheduled, and moves its jobs forward.
 *
 * 1. `$DISTRIBUTED_LAB_TIMERS` is a loopback port. Each process that may use a server keeps one connection to it.
 * 2. The sandbox sends a line with a number of milliseconds. The hook makes each *job's timer* due that much sooner. Such
 *    a timer belongs to the user's code or its scheduler, and to no request. No clock changes.
 * 3. The hook answers with a line such as `4200 9000 0`: the milliseconds until the first job's timer is due, and until
 *    anything else may run. The second is 0 while the process is working, and small if the hook cannot tell.
 * 4. The third number is 1 if the process may ever have read a clock that was behind. The clocks are behind from a
 *    positive number until -1, which ends a run. Reads by drivers, pools and loggers do not count.
 */
export const timersVariable = 'DISTRIBUTED_LAB_TIMERS';
/** The answer if nothing is scheduled, in milliseconds. */
export const never = 1_000_000_000;
