/** Short names for what the comments of the scripts speak of. */
type Pen = CanvasRenderingContext2D;
type Solver = import("./solver.js").Solver;
type Refusal = import("./solver.js").Refusal;
type Hand = import("./crew.js").Hand;
type Given = import("./given.js").Given;
type Chart = import("./chart.js").Chart;
type Explorer = import("./explorer.js").Explorer;

// ---- the state

/** All that the reader has chosen. Explorer.change replaces it; everything else derives from it. */
interface State {
  /** The texts of the fields as they were typed, with any mistakes. */
  edits: Edits;
  /** The job with the last edits that the solver has accepted. */
  model: Model;
  /** The ends that are missing are those of the whole chart. */
  view: Partial<View>;
  /** A name. This and other choices that the job does not offer give way to the default. */
  output: string;
  /** As in client/plot/shade.h; -1: whatever suits the values. */
  map: number;
  scale: number;
  /** Under the pointer, or pinned. On a curve, its `a` is NaN. */
  point: Point | null;
  isPinned: boolean;
  projection: Partial<Projection>;
  /** Whether the output is drawn along the line a = slope q, and that slope as it was typed. */
  isScanning: boolean;
  slope: string;
  /** Whether a drag draws a box to zoom to, and the box while it is drawn from (q0, a0) to (q1, a1). */
  drawsBox: boolean;
  box: View | null;
}

/** Texts by the paths of their fields. WHOLE is the whole job, and "points" the name of a case. */
type Edits = Record<string, string>;

/** See model.js. */
interface Model {
  edits: Edits;
  /** The job after these edits, in its author's notation. */
  written: Job;
  /** The arguments of withChanges that leave it one case, and one or two axes. */
  changes: Job[];
  /** The job with these changes, in the plain notation. */
  job: Job;
  facts: Facts;
  fixed: Fixed[];
  /** The names of the rows of "points", and the chosen one. */
  cases: string[];
  row: number;
}

/** A column of "points", or an axis that is not drawn. */
interface Fixed extends Pick<Field, "path" | "name" | "stops"> {
  /** Before any edit. */
  value: number;
  /** Changes whenever the job gives the parameter other values. */
  source: string;
}

/** The state with its defaults filled in: see scene.js. */
interface Scene {
  job: Job;
  facts: Facts;
  output: Output;
  mode: Mode;
  /** Which axes are logarithmic. */
  log: { q: boolean; a: boolean };
  home: View;
  view: View;
  point: Point;
  projection: Projection;
  /** Of the line; null: none. */
  slope: number | null;
}

/** What is drawn: the scene, and the solver's answers that belong to it. */
interface Display extends Scene {
  state: State;
  /** The last complete pass of the picture, and a finer one while it is solved. */
  raster: Raster | null;
  finer: Raster | null;
  profile: Profile | null;
  edges: Edges | null;
  answer: Answer | null;
  curve: (Curve & Projection) | null;
  scan: Scan | null;
}

// ---- jobs

/** A job as JSON: client/docs/job.md. */
type Job = Record<string, any>;

/** A text of the job that can be edited. */
interface Formula {
  /** As in the solver's messages: "equations[1]", "let.k". */
  path: string;
  keys: (string | number)[];
  /** Of a constant or a definition; also any key at the top of the job. Otherwise "". */
  name: string;
  label: string;
  text: string;
  /** Whether it was a number before its field was edited. */
  isNumber: boolean;
}

/** A formula or an axis as it is shown. */
interface Field extends Pick<Formula, "path" | "name" | "label" | "text"> {
  /** Whether it has a slider of its own, and the values of its axis. */
  slides: boolean;
  stops: number[] | null;
}

/** What the solver says of a job. */
interface Facts {
  axes: Axis[];
  outputs: Output[];
  variables: string[];
  /** The index of the variable that is drawn at first. */
  variable: number;
  /** The first and the last of the job's times, and their number. */
  from: number;
  last: number;
  timeCount: number;
  /** Whether the job or an output names a later time than the first. */
  hasFinalTime: boolean;
  /** Whether there is a solution over time to draw. */
  hasSpan: boolean;
  /** Whether the job has "steady" or "find". */
  searches: boolean;
  /** Whether edges of stability can be had while one moves. */
  edges: boolean;
}

interface Axis {
  name: string;
  count: number;
  /** The least and the greatest value. */
  from: number;
  to: number;
  isLog: boolean;
  /** Empty for a range, unless the job has more than two axes. */
  values: number[];
}

interface Output {
  name: string;
  text: string;
  /** The number of its values at one point. */
  length: number;
  /** Whether it is a series at increasing times that depend on no parameter. */
  isSeries: boolean;
  isSection: boolean;
  /** How it decides stability (client/plot/criterion.h); 0: it does not. */
  criterion: number;
  level: number;
}

// ---- places

/** The ends of both axes. q is the one to the right and a the one upwards, whatever the job calls them. */
interface View {
  q0: number;
  q1: number;
  a0: number;
  a1: number;
}

interface Point {
  q: number;
  a: number;
}

/** See mode.js. */
type Mode = "map" | "series" | "curve";

/** A rectangle on a canvas, in CSS pixels. */
interface Box {
  x: number;
  y: number;
  w: number;
  h: number;
}

/** 0 linear, 1 logarithmic, 2 logarithmic on both sides of 0. */
interface Scale {
  kind: number;
  lo: number;
  hi: number;
  linear?: number;
}

interface Tick {
  /** In [0, 1]. */
  at: number;
  /** Empty for a minor tick. */
  label: string;
}

// ---- pictures

/** What a picture is to show, in w x h pixels. */
interface Wish extends Pick<Scene, "job" | "facts" | "output" | "mode" | "log" | "view"> {
  w: number;
  h: number;
}

/** The columns [from, to) of a picture, column by column. */
interface Strip {
  from: number;
  to: number;
  values: Float64Array;
  /** See marks.js. */
  marks: Uint8Array;
  /** How long it took, in ms. */
  took: number;
}

/** One pass of a picture, with w x h values. */
interface Raster {
  wish: Wish;
  w: number;
  h: number;
  strips: Strip[];
  /** Whether it is the first of several passes. */
  isPreview: boolean;
}

/** An output over the only parameter. */
interface Profile {
  wish: Wish;
  q: Float64Array;
  /** A section has all its values for each q, and no errors. */
  values: Float64Array;
  errors: Float64Array;
  /** For each q: see marks.js. */
  marks: Uint8Array;
  /** For each q: 1 where the job's output `stable` says unstable. */
  unstable: Uint8Array;
}

/** The range of the colour bar, and its colours as client/plot/shade.h has them. */
interface Shade extends Scale {
  map: number;
  /** The criterion that the colours show. */
  criterion: number;
  /** If there are any, they replace the scale. */
  labels: { value: number; colour: string }[];
}

/** CSS colours for the legend. */
type Palette = Record<"stable" | "unstable" | "negative" | "undecided" | "failed" | "noValue", string>;

/** A square of the colour, or a line if there is none. */
interface LegendEntry {
  text: string;
  colour?: string;
  isStippled?: boolean;
  isDashed?: boolean;
}

/** Edges of stability at equidistant places of the axis of q. */
interface Edges {
  job: Job;
  view: View;
  q: number[];
  curves: { name: string; pieces: { first: number; a: number[] }[] }[];
}

// ---- points

/** For each output, all values of a point before those of the next one. */
interface Points {
  values: Float64Array[];
  errors: Float64Array[];
  status: Uint8Array;
}

interface Value {
  value: number;
  error: number;
  /** Of its point: client/library/hillsweep.h. */
  status: number;
  /** Why the value is missing; otherwise "". */
  cause: string;
}

/** A point with its outputs. */
interface Answer extends Point {
  mode: Mode;
  values: Record<string, Value>;
  /** The solver's output `stable`; NaN unless the job has an output of stability. */
  verdict: number;
}

/** What is drawn of the solution at the point. */
interface Projection {
  variable: string;
  /** The horizontal axis: "t", or a second variable for a phase portrait. */
  against: string;
  /** The final fraction of the time span that is drawn. */
  tail: number;
}

/** A variable at equidistant times. */
interface Curve extends Point {
  from: number;
  to: number;
  z: Float64Array;
  /** The second variable of a phase portrait. */
  other: Float64Array | null;
  error: Float64Array;
}

/** One output along the line a = slope q. */
interface Scan {
  output: string;
  slope: number;
  q: Float64Array;
  values: Float64Array;
}

// ---- the browser

interface Exports extends Record<string, any> {
  memory: WebAssembly.Memory;
}

declare class DecompressionStream extends TransformStream {
  constructor(format: "gzip");
}

interface Window {
  hillsweep: any;
}
