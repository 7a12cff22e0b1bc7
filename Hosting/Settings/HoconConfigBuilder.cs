namespace ClusterMonitor.Hosting.Settings;

/// <summary>Builds HOCON text. String values are quoted so that paths and names cannot be interpreted as syntax.</summary>
internal sealed class HoconConfigBuilder
{
    private readonly StringBuilder _builder = new();

    public void Add(string key, string value) => AppendEntry(key, Quote(value));

    public void Add(string key, long value) => AppendEntry(key, value.ToString(CultureInfo.InvariantCulture));

    public void Add(string key, TimeSpan value) =>
        AppendEntry(key, string.Create(CultureInfo.InvariantCulture, $"{value.TotalMilliseconds}ms"));

    public void AddList(string key, params ReadOnlySpan<string> values)
    {
        var items = new List<string>();
        foreach (var value in values)
        {
            items.Add(Quote(value));
        }

        AppendEntry(key, $"[{string.Join(", ", items)}]");
    }

    public override string ToString() => _builder.ToString();

    private static string Quote(string value) => new HoconScalar(value, quoted: true, default).ToHocon();

    private void AppendEntry(string key, string value) => _builder.Append(key).Append(" = ").Append(value).Append('\n');
}
