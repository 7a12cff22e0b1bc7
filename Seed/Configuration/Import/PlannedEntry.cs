using System.Text.Json;
using System.Text.Json.Nodes;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>A configuration entry that an import is about to store, and its part of the report.</summary>
internal sealed class PlannedEntry(ImportedEntry report, ImportOrigin origin)
{
    private const int MaxNotes = 20;
    private const int MaxTextLength = 400;

    public PlannedEntry(string kind, string name, string source, ImportOrigin origin)
        : this(new ImportedEntry { Kind = kind, Name = name, Source = Clean(source, 120) }, origin)
    {
    }

    public ImportedEntry Report => report;

    public ImportOrigin Origin => origin;

    public string Name => Report.Name;

    public JsonObject Body { get; } = [];

    /// <summary>Gets the complete body of a rule or board, which is stored instead of <see cref="Body"/>.</summary>
    public HoconObject? ConvertedBody { get; init; }

    /// <summary>Gets the expression of a rule as it is written in the file.</summary>
    public string OriginalQuery { get; init; } = "";

    /// <summary>Gets or sets the step that adds references to other entries, which runs after those entries have been validated.</summary>
    public Action? Complete { get; set; }

    public bool IsSkipped => Report.Reason.Length > 0;

    /// <summary>Returns text as a single line of limited length.</summary>
    public static string Clean(string text, int maxLength)
    {
        var length = text.Length <= maxLength ? text.Length : char.IsHighSurrogate(text[maxLength - 2]) ? maxLength - 2 : maxLength - 1;
        return string.Concat(text.Take(length).Select(c => char.IsControl(c) ? ' ' : c)).Trim() + (length < text.Length ? "…" : "");
    }

    public static JsonArray ToArray(IEnumerable<string> items) => [.. items.Select(item => (JsonNode)item)];

    public static string FormatDuration(double seconds) => (long)Math.Round(seconds * 1000) switch
    {
        var ms when ms % 3_600_000 == 0 => $"{ms / 3_600_000}h",
        var ms when ms % 60_000 == 0 => $"{ms / 60_000}m",
        var ms when ms % 1000 == 0 => $"{ms / 1000}s",
        var ms => $"{ms}ms",
    };

    /// <summary>Sets a key unless the value is empty.</summary>
    public void Set(string key, string? value)
    {
        if (!string.IsNullOrEmpty(value))
        {
            Body[key] = value;
        }
    }

    public JsonObject GetBlock(string key) => (JsonObject)(Body[key] ??= new JsonObject());

    public void Note(string text)
    {
        text = Report.Notes.Count < MaxNotes ? Clean(text, MaxTextLength) : "more differences are not listed";
        if (!Report.Notes.Contains(text))
        {
            Report.Notes.Add(text);
        }
    }

    public void NoteIf(bool condition, string text)
    {
        if (condition)
        {
            Note(text);
        }
    }

    public void NoteLeftOut(IEnumerable<string> settings, string advice)
    {
        var list = string.Join(", ", settings);
        NoteIf(list.Length > 0, $"not imported: {Clean(list, MaxTextLength / 2)}; {advice}");
    }

    public void Skip(string reason) => Report.Reason = Clean(reason, MaxTextLength);

    /// <summary>Records that a different entry has this name, and returns the error that skips this one.</summary>
    public ConfigError ReportConflict(string reason)
    {
        Report.Status = ImportStatus.Conflict;
        return new ConfigError(QueryRefusal.Conflict, reason);
    }

    /// <summary>Runs a conversion step, and skips the entry if the step throws <see cref="ConfigError"/>.</summary>
    public PlannedEntry Convert(Action<PlannedEntry> step)
    {
        try
        {
            step(this);
        }
        catch (ConfigError e)
        {
            Skip(e.Message);
        }

        return this;
    }

    /// <summary>Does not use the HOCON parser, so text from the file cannot become an include or a substitution.</summary>
    public HoconObject ToHocon() => ConvertedBody ?? (HoconObject)ConfigJson.ToHocon(JsonElement.Parse(Body.ToJsonString()));
}
