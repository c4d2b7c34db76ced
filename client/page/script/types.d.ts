/** Short names for what the comments of the scripts speak of. */
type Pen = CanvasRenderingContext2D;
type Solver = import("./solver.js").Solver;
type Hand = import("./crew.js").Hand;
type Picture = import("./picture.js").Picture;
type Chart = import("./chart.js").Chart;
type Explorer = import("./explorer.js").Explorer;

/** What is in view: the ends of both axes. q is the one to the right and a the one upwards, whatever the job calls
 * them. */
interface View {
  q0: number;
  q1: number;
  a0: number;
  a1: number;
}

interface Axis {
  name: string;
  count: number;
  from: number;
  to: number;
}

/** See mode.js. */
type Mode = "map" | "series" | "curve";

/** How an output decides stability (client/plot/criterion.h); kind 0: it does not. */
interface Criterion {
  kind: number;
  level: number;
}

/** An output over the only parameter. */
interface Profile {
  output: string;
  q: Float64Array;
  /** The length of a section, which has that many values for each q and no errors; otherwise 0. */
  section: number;
  values: Float64Array;
  errors: Float64Array;
}

/** A square of the colour, or a line if there is none. */
interface LegendEntry {
  text: string;
  colour?: string;
  stippled?: boolean;
}

/** What the solver says of a job. */
interface Facts {
  outputs: string[];
  /** For each output. */
  criteria: Criterion[];
  /** For each output: 1 if it is a series whose times depend on no parameter. */
  series: number[];
  /** For each output: its length if it is a section, otherwise 0. */
  sections: number[];
  /** Whether the job has "equations". */
  system: boolean;
  variables: string[];
  /** The index of the variable that is drawn at first. */
  variable: number;
  /** Whether the equation is known to be linear. */
  linear: boolean;
  axes: Axis[];
  /** Where z begins, and the latest time that the job names. */
  from: number;
  to: number;
  /** The last time of a series. */
  last: number;
  /** Of the drive; 0: none, or not known beforehand. */
  period: number;
  /** Whether edges of stability can be had while one moves. */
  edges: boolean;
}

/** Colours for values, as client/plot/shade.h has them. */
interface Shade {
  map: number;
  kind: number;
  lo: number;
  hi: number;
  linear: number;
  low: number;
  high: number;
  /** The criterion that the colours show. */
  criterion: number;
  level: number;
  /** CSS colours for the legend. */
  stable: string;
  unstable: string;
  negative: string;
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

interface Point {
  q: number;
  a: number;
}

interface Value {
  value: number;
  error: number;
}

/** A point with its outputs, in their order. */
interface Answer extends Point {
  values: Value[];
  failed: boolean;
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
  slope: number;
  q: Float64Array;
  values: Float64Array;
}

/** Edges of stability at equidistant places of the axis of q. */
interface Edges {
  view: View;
  q: number[];
  curves: { name: string; pieces: { first: number; a: number[] }[] }[];
}

/** A rectangle on a canvas, in CSS pixels. */
interface Box {
  x: number;
  y: number;
  w: number;
  h: number;
}

/** The columns [from, to) of a picture. */
interface Strip {
  from: number;
  to: number;
  pixels: ArrayBuffer;
  /** The number of values with an infinite error. */
  unreliable: number;
  /** How long it took, in ms. */
  took: number;
}

/** A job as JSON: client/docs/job.md. */
type Job = Record<string, any>;

/** What a picture is to show. */
interface Wish {
  job: Job;
  facts: Facts;
  mode: Mode;
  log: { q: boolean; a: boolean };
  view: View;
  output: string;
  /** As in client/plot/shade.h; -1: whatever suits the values. */
  map: number;
  scale: number;
  /** Pixels. */
  w: number;
  h: number;
}

/** Everything that is drawn and told. main.js changes it. */
interface State {
  job: Job;
  facts: Facts;
  mode: Mode;
  /** Whether the vertical axis of a curve follows its values; false once the reader has moved the view. */
  fitted: boolean;
  /** Which axes are logarithmic. */
  log: { q: boolean; a: boolean };
  view: View;
  home: View;
  output: number;
  map: number;
  scale: number;
  /** Under the pointer, or kept. */
  point: Point;
  kept: boolean;
  /** Whether the reader has chosen a point. */
  picked: boolean;
  answer: Answer | null;
  projection: Projection;
  curve: (Curve & Projection) | null;
  /** Of the line a = slope q; null: none. */
  slope: number | null;
  scan: Scan | null;
  edges: Edges | null;
  /** While a box is drawn to zoom to. */
  frame: Box | null;
}

interface Exports extends Record<string, any> {
  memory: WebAssembly.Memory;
}

declare class DecompressionStream extends TransformStream {
  constructor(format: "gzip");
}

interface Window {
  hillsweep: any;
}
