using FsCheck;
using FsCheck.Fluent;

namespace Hocon.Tests;

public sealed class RoundTripTests
{
    private static readonly HoconOrigin GeneratedOrigin = new("generated", 0, 0);

    private static Gen<string> Strings => Gen.OneOf(
        ArbMap.Default.GeneratorFor<string>().Select(s => s ?? ""),
        Gen.Elements(
            "", " ", "null", "true", "1", "-", "a.b", "${x}", "\"", "\\", "\"\"\"", "#", "//", "\n", "\u2028", "\ud83d\ude00", "include"));

    [Theory]
    [InlineData("Shop 🛒", "\"Shop 🛒\"")]
    [InlineData("007", "\"007\"")]
    [InlineData("0", "0")]
    [InlineData("70", "70")]
    public void Rendered_text_stays_readable(string text, string expected) =>
        Assert.Equal(expected, new HoconScalar(text, quoted: true, default).ToHocon());

    [Fact]
    public void Rendered_object_parses_to_the_same_tree() =>
        Prop.ForAll(GenerateObjects(4).ToArbitrary(), tree =>
            TestHocon.Parse(tree.ToHocon()).ToCompactString() == tree.ToCompactString())
            .Check(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1));

    [Fact]
    public void Rendered_path_parses_to_the_same_keys() =>
        Prop.ForAll(Strings.NonEmptyListOf().ToArbitrary(), keys =>
            keys.Count > 100 || HoconPath.Parse(HoconPath.Render(keys)).SequenceEqual(keys))
            .Check(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1));

    [Fact]
    public void Merge_preserves_primary_values_and_adds_fallback_keys() =>
        Prop.ForAll(GenerateObjects(3).Two().ToArbitrary(), pair =>
        {
            var (primary, fallback) = pair;
            var merged = primary.Over(fallback);
            return EnumerateLeaves(primary, []).All(l => merged.Find(l.Path).ToCompactString() == l.Value.ToCompactString())
                && fallback.Fields.All(f => merged.TryGet(f.Key, out _))
                && primary.Over(HoconObject.Empty).ToCompactString() == primary.ToCompactString()
                && HoconObject.Empty.Over(primary).ToCompactString() == primary.ToCompactString();
        }).Check(FsCheck.Config.QuickThrowOnFailure.WithReplay(1, 1));

    private static IEnumerable<(string[] Path, HoconValue Value)> EnumerateLeaves(HoconValue value, string[] path) => value is HoconObject o
        ? o.Fields.SelectMany(f => EnumerateLeaves(f.Value, [.. path, f.Key]))
        : [(path, value)];

    private static Gen<HoconValue> GenerateValues(int depth)
    {
        var scalars = Gen.OneOf(
            Strings.Select(t => (HoconValue)new HoconScalar(t, true, GeneratedOrigin)),
            Gen.Elements("null", "true", "12", "x").Select(t => (HoconValue)new HoconScalar(t, false, GeneratedOrigin)));
        return depth == 0
            ? scalars
            : Gen.OneOf(
                scalars,
                GenerateValues(depth - 1).ListOf().Select(i => (HoconValue)new HoconArray([.. i], GeneratedOrigin)),
                GenerateObjects(depth - 1).Select(o => (HoconValue)o));
    }

    private static Gen<HoconObject> GenerateObjects(int depth) =>
        from keys in Gen.OneOf(Strings, Gen.Elements("a", "b", "c")).ListOf()
        let distinct = keys.Distinct(StringComparer.Ordinal).Take(5).ToList()
        from values in GenerateValues(Math.Max(0, depth - 1)).ListOf(distinct.Count)
        select new HoconObject([.. distinct.Zip(values, (k, v) => new KeyValuePair<string, HoconValue>(k, v))], GeneratedOrigin);
}
