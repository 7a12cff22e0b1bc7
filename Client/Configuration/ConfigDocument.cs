using System.Text;
using Hocon;

namespace ClusterMonitor.Client.Configuration;

/// <summary>The entries of one or more files in the format that <c>config export</c> writes: <c>KIND.NAME { … }</c>.</summary>
internal sealed class ConfigDocument
{
    /// <summary>The limit for all entries as JSON, which keeps the request below the maximum message size (4 MiB by default).</summary>
    public const int MaxBytes = 3 << 20;

    public static readonly TimeSpan ApplyTimeout = TimeSpan.FromMinutes(2);

    private const int MaxListedErrors = 20;

    /// <summary>The space that the framing of an entry takes in the request.</summary>
    private const int EntryOverheadBytes = 16;

    private readonly Dictionary<string, HoconOrigin> _kinds = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Kind, string Name), HoconObject> _bodies = [];
    private readonly List<PutConfig> _entries = [];
    private int _size;

    /// <param name="entries">The entries without their secrets.</param>
    public static string Render(string kind, IEnumerable<KeyValuePair<string, HoconObject>> entries)
    {
        var text = new StringBuilder();
        foreach (var (name, body) in entries.OrderBy(entry => entry.Key, StringComparer.Ordinal))
        {
            text.Append(HoconPath.Render([kind])).Append('.').Append(new HoconObject([new(name, body.SortKeys())], default).ToHocon());
        }

        return text.ToString();
    }

    public static ConfigApplyResult CreateFailure(IReadOnlyList<ConfigApplyError> errors) =>
        new() { Errors = { errors.Take(MaxListedErrors) }, ErrorCount = errors.Count };

    /// <exception cref="HoconException">The file has another format, repeats an entry, or exceeds <see cref="MaxBytes"/>.</exception>
    public void Add(HoconObject file)
    {
        foreach (var (kind, section) in file.Fields)
        {
            _kinds.TryAdd(kind, section.Origin);
            foreach (var (name, value) in (section as HoconObject ?? throw CreateFormatError(section, kind)).Fields)
            {
                Add(kind, name, value switch
                {
                    HoconObject body => body,
                    HoconScalar { IsNull: false } address when kind == "checks" => CheckTarget.ExpandAddress(address),
                    _ => throw CreateFormatError(value, kind, name),
                });
            }
        }
    }

    /// <exception cref="UserError">There are no entries.</exception>
    public ApplyConfig CreateRequest(bool prune, bool isDryRun)
    {
        if (_entries.Count == 0)
        {
            throw new UserError("the input has no entries; `clustermonitor config export` shows the format") { ExitCode = ExitCodes.Usage };
        }

        return new ApplyConfig { Entries = { _entries }, PruneKinds = { prune ? _kinds.Keys : [] }, DryRun = isDryRun };
    }

    /// <summary>Returns a line for each error, which starts with its file and line.</summary>
    public IEnumerable<string> FormatErrors(ConfigApplyResult result)
    {
        var errors = result.Errors.Select(error => (Error: error, Origin: FindOrigin(error)))
            .OrderBy(item => item.Origin?.Source, StringComparer.Ordinal)
            .ThenBy(item => item.Origin?.Line);
        foreach (var (error, found) in errors)
        {
            var origin = found is null ? "" : $"{found}: ";
            yield return $"{origin}{(error.Name.Length > 0 ? $"{error.Kind}/{error.Name}: " : "")}{error.Refusal.Text}";
        }

        if (result.ErrorCount > result.Errors.Count)
        {
            yield return $"{result.ErrorCount - result.Errors.Count} more entries have errors";
        }
    }

    private static HoconException CreateFormatError(HoconValue value, params string[] path) => new(
        value.Origin, $"{HoconPath.Render(path)} is {value.Kind}; write each entry as KIND.NAME {{ … }}, such as checks.shop {{ … }}");

    private void Add(string kind, string name, HoconObject body)
    {
        if (!_bodies.TryAdd((kind, name), body))
        {
            throw new HoconException(body.Origin, $"{kind}/{name} is already defined at {_bodies[(kind, name)].Origin}; remove one");
        }

        _entries.Add(new PutConfig { Kind = kind, Name = name, Body = ConfigJson.Serialize(body) });
        _size += _entries[^1].CalculateSize() + EntryOverheadBytes;
        if (_size > MaxBytes)
        {
            throw new HoconException(body.Origin, $"the entries exceed {MaxBytes >> 20} MiB in total; apply each kind separately");
        }
    }

    /// <summary>Falls back to the enclosing block, because a missing key or a value from the environment has no line.</summary>
    private HoconOrigin? FindOrigin(ConfigApplyError error)
    {
        if (!_bodies.TryGetValue((error.Kind, error.Name), out var body))
        {
            return error.Name.Length == 0 && _kinds.TryGetValue(error.Kind, out var origin) ? origin : null;
        }

        return body.GetDescendants()
            .Where(field => $"{error.Refusal.Field}.".StartsWith($"{HoconPath.Render(field.Path)}.", StringComparison.Ordinal))
            .Select(field => field.Value.Origin)
            .LastOrDefault(origin => origin.Line > 0, body.Origin);
    }
}
