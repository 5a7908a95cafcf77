/** The instances of the payment service: five processes with the same code and the same database. */
export const instances = ['payments-1', 'payments-2', 'payments-3', 'payments-4', 'payments-5'] as const;

/** The load balancer in front of the instances. */
export const balancerName = 'balancer';
