// The handler of both servers.

export interface Request {
  text: string;
  number: bigint;
}

export interface Reply {
  text: string;
}

export function echo({ text, number }: Request): Reply {
  const bits = Number(BigInt.asUintN(32, number));
  for (let i = 0; i < 8; i++) text += "abcdefghijklmnop".charAt((bits >>> (4 * i)) & 15);
  return { text };
}
