namespace Hocon.Tests;

internal static class TestHocon
{
    public static HoconObject Parse(string text, Func<string, string?>? environment = null) =>
        HoconReader.Read(text, "test.conf", environment: environment);

    public static HoconObject ParseWithIncludes(string main, params (string Name, string Text)[] files) =>
        HoconReader.Read(main, "main.conf", (_, requested) => files
            .Where(f => f.Name == requested)
            .Select(f => new HoconSource(f.Name, f.Text))
            .FirstOrDefault());

    /// <summary>Formats a value as compact JSON-like text for use in assertions.</summary>
    public static string ToCompactString(this HoconValue? value) => value switch
    {
        null => "absent",
        HoconScalar { IsNull: true } => "null",
        HoconScalar s => s.Text,
        HoconArray a => $"[{string.Join(',', a.Items.Select(ToCompactString))}]",
        HoconObject o => $"{{{string.Join(',', o.Fields.Select(f => $"{f.Key}:{f.Value.ToCompactString()}"))}}}",
    };

    public static HoconException AssertParseFails(string text) => Assert.Throws<HoconException>(() => Parse(text));
}
