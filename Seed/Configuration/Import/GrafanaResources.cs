using System.Runtime.InteropServices;
using System.Text.Json;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>Resolves the constants in <c>__inputs</c> and the library panels in <c>__elements</c> of an exported dashboard.</summary>
internal sealed class GrafanaResources
{
    /// <summary>Limits the total size of the library panels, because a file can refer to the same one many times.</summary>
    private const int MaxLibraryBytes = 2 << 20;

    /// <summary>The constants and data source types of a file that was exported for sharing, by the name of the input.</summary>
    private readonly Dictionary<string, string> _inputs = new(StringComparer.Ordinal);

    private readonly Dictionary<string, JsonElement> _library = new(StringComparer.Ordinal);
    private long _libraryBytes;

    public GrafanaResources(JsonElement dashboard)
    {
        foreach (var input in dashboard.At("__inputs").Items())
        {
            _inputs[input.At("name").Text()] = input.At(input.At("type").Text() == "constant" ? "value" : "pluginId").Text();
        }

        foreach (var variable in dashboard.At("templating", "list").Items().Where(item => item.At("type").Text() == "datasource"))
        {
            _inputs[variable.At("name").Text()] = variable.At("query").Text();
        }

        var elements = dashboard.At("__elements");
        foreach (var element in elements.Items().Concat(elements.Properties().Select(property => property.Value)))
        {
            _library[element.At("uid").Text()] = element.At("model");
        }
    }

    public JsonElement ResolveLibraryPanel(JsonElement panel) =>
        panel.At("libraryPanel", "uid").Text() is { Length: > 0 } uid
            && _library.GetValueOrDefault(uid) is { ValueKind: JsonValueKind.Object } model
            && (_libraryBytes += JsonMarshal.GetRawUtf8Value(model).Length) <= MaxLibraryBytes
            ? model
            : panel;

    public string ResolveInput(string text) => text is ['$', ..] ? _inputs.GetValueOrDefault(text.Trim('$', '{', '}'), text) : text;

    /// <summary>Returns the type of a data source, or its name in old dashboards.</summary>
    public string GetSourceType(JsonElement source) =>
        source.At("type").Text() is { Length: > 0 } type ? type : ResolveInput(source.Text() + source.At("uid").Text());
}
