// Fields and variants added to released types since the newest release. Each breaks literals or
// exhaustive matches, so "Compatibility" in CONTRIBUTING.md requires this list to stay empty.
//
// The compiler reports one as "non-exhaustive patterns" or "pattern requires `..`". Write one line
// per type, beginning with the first path in the `shape!` call that it shows:
//
//     ganglion_types::Struct: field;
//     ganglion_types::Enum: Variant, OtherVariant;
//     ganglion_types::Enum::Variant: field;
permit! { $ with_additions => exhaustive;
}
