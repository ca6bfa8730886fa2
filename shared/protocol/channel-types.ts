/** The names that a key of a channel map stands for. */
export type Globbed<Key extends string> = Key extends `${infer Head}*${infer Tail}`
  ? `${Head}${string}${Globbed<Tail>}`
  : Key

/** Every name that a channel map allows. The template makes errors list the names, instead of this alias with the whole map. */
export type NameIn<Channels> =
  `${{ [Key in keyof Channels & string]: Globbed<Key> }[keyof Channels & string]}`

/** Marks the channel map of `defineChannels`, in which a `*` is one segment. A well-known symbol is the same in both packages. */
export interface Declared {
  readonly [Symbol.toStringTag]: 'RespcastChannels'
}

/** The key of a {@link Declared} map that a name matches, or `never`. */
export type KeyOf<Channels, Name extends string> = {
  [Key in keyof Channels & string]: true extends Fits<Name, Key> ? Key : never
}[keyof Channels & string]

/** The data of a channel: by its own key, else by the keys with a `*` that match it. */
export type DataIn<Channels, Name extends string> = Name extends keyof Channels
  ? Channels[Name]
  : {
      [Key in keyof Channels & string]: Name extends Globbed<Key>
        ? Channels extends Declared
          ? Channels[Key & KeyOf<Channels, Name>]
          : Channels[Key]
        : never
    }[keyof Channels & string]

/** The input types of declared channels are under the map's other symbol, of which each package has its own copy. */
type InputsOf<Channels> = Channels[Exclude<keyof Channels & symbol, keyof Declared>]

/** The data that may be published to a channel: the input of its declared schema. */
export type InputIn<Channels, Name extends string> = Channels extends Declared
  ? InputsOf<Channels>[KeyOf<Channels, Name> & keyof InputsOf<Channels>]
  : DataIn<Channels, Name>

/** Puts the remedy into the compiler's error for a name of the type `string`. */
export type NameHint<Channels = Declared> = Channels extends Declared
  ? 'a declared name (add `as const` after a template)'
  : never

/** The name, unless the channels are {@link Declared} and none matches it. */
export type ExactName<Channels, Name extends string> = Channels extends Declared
  ? Name extends unknown
    ? [KeyOf<Channels, Name>] extends [never]
      ? never
      : Name
    : never
  : Name

type Fits<Name extends string, Key extends string> = Key extends `${infer Part}:${infer Rest}`
  ? Name extends `${infer Head}:${infer Tail}`
    ? FitsSegment<Head, Part> & Fits<Tail, Rest>
    : false
  : Name extends `${string}:${string}`
    ? false
    : FitsSegment<Name, Key>

/** `undefined` and `null` come from a parameter that may be missing. */
type FitsSegment<Segment, Part> = Segment extends Part
  ? true
  : Segment extends '' | 'undefined' | 'null'
    ? false
    : Part extends '*'
      ? true
      : false
