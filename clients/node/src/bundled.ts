// The entry for bundlers. For the `import()` of `index.ts`, Rollup would need a second file.

import "./public.js";
import { provideSourceReader } from "./app/run.js";
import * as sourceReader from "./source-reader/guess.js";

export * from "./public.js";

provideSourceReader(async () => sourceReader);
