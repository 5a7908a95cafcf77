/** The request and response of the shop's `buy` operation. */

export interface Purchase {
  readonly order: string;
  readonly customer: string;
  readonly product: string;
  readonly quantity: number;
}

export interface Receipt {
  readonly status: 'sold' | 'sold-out';
}
