import { serve } from "cell-runtime";
import { echo } from "./echo.js";
import { createBenchService } from "./gen/bench.js";

await serve(
  createBenchService({ echo, store: ({ data }) => ({ sizeBytes: BigInt(data.length) }) }),
);
