using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>A YAML scalar, sequence or mapping. The representation model of YamlDotNet limits neither depth nor alias expansion.</summary>
internal sealed record YamlValue(long Line, string FileName = "")
{
    /// <summary>The text of a scalar, which is empty for null.</summary>
    public string? Text { get; init; }

    public List<YamlValue>? Items { get; init; }

    public Dictionary<string, YamlValue>? Fields { get; init; }

    public YamlValue? this[string key] => Fields?.GetValueOrDefault(key) is { Text: not "" } value ? value : null;
}

internal sealed class YamlTree
{
    private const int MaxDepth = 32;
    private const int MaxMergedKeys = 250_000;

    /// <summary>A value takes about 100 bytes of memory, but only two in a file. A rule has about 20 values.</summary>
    private const int MaxValues = 250_000;

    private readonly Dictionary<AnchorName, YamlValue> _anchors = [];
    private readonly Parser _parser;
    private readonly string _fileName;
    private readonly ImportBudget _budget;
    private int _mergedKeyCount;
    private int _valueCount;

    private YamlTree(string fileName, string text, ImportBudget budget)
    {
        _fileName = fileName;
        _budget = budget;
        _parser = new Parser(new StringReader(text));
    }

    /// <summary>Returns the root of each document.</summary>
    /// <exception cref="UserError">The text is not valid YAML, or exceeds the budget.</exception>
    public static List<YamlValue> Parse(string fileName, string text, ImportBudget budget)
    {
        var tree = new YamlTree(fileName, text, budget);
        try
        {
            return tree.ReadDocuments();
        }
        catch (YamlException e)
        {
            // The scanner reports a tab at the start of the preceding token or of the file.
            if (e.Message.Contains(" tab", StringComparison.Ordinal) && FindTabIndentation(text, e.Start.Line) is var (line, column))
            {
                throw new UserError($"{fileName}:{line}:{column}: invalid YAML: indent with spaces instead of tabs", e);
            }

            throw new UserError($"{fileName}:{e.Start.Line}:{e.Start.Column}: invalid YAML: {e.Message}", e);
        }
        catch (Exception e) when (e is InvalidOperationException or ArgumentException)
        {
            // The scanner reports some malformed input with these exceptions.
            throw new UserError($"{fileName}:{tree._parser.Current?.End.Line ?? 1}: invalid YAML", e);
        }
    }

    private static (int Line, int Column)? FindTabIndentation(string text, long firstLine)
    {
        var number = 0;
        foreach (var line in text.AsSpan().EnumerateLines())
        {
            number++;
            if (number >= firstLine && line.TrimStart(' ') is ['\t', ..])
            {
                return (number, line.IndexOf('\t') + 1);
            }
        }

        return null;
    }

    private List<YamlValue> ReadDocuments()
    {
        List<YamlValue> documents = [];
        _parser.Consume<StreamStart>();
        while (_parser.TryConsume<DocumentStart>(out _))
        {
            documents.Add(Read(0));
            _parser.Consume<DocumentEnd>();
        }

        _parser.Consume<StreamEnd>();
        return documents;
    }

    private YamlValue Read(int depth)
    {
        _budget.AddValue(_fileName, isCollection: !_parser.Accept<Scalar>(out _));
        if (_parser.TryConsume<AnchorAlias>(out var alias))
        {
            return _anchors.GetValueOrDefault(alias.Value) ?? throw CreateError(alias, $"unknown anchor {alias.Value}");
        }

        var start = _parser.Consume<YamlDotNet.Core.Events.NodeEvent>();
        var value = start switch
        {
            _ when depth > MaxDepth => throw CreateError(start, $"nested more than {MaxDepth} levels deep"),
            _ when ++_valueCount > MaxValues => throw CreateError(start, $"more than {MaxValues:N0} values; split the file"),
            Scalar { Style: ScalarStyle.Plain, Value: "~" or "null" } => new YamlValue(start.Start.Line, _fileName) { Text = "" },
            Scalar scalar => new YamlValue(start.Start.Line, _fileName) { Text = scalar.Value },
            SequenceStart => new YamlValue(start.Start.Line, _fileName) { Items = ReadItems(depth) },
            _ => new YamlValue(start.Start.Line, _fileName) { Fields = ReadFields(depth) },
        };
        return start.Anchor.IsEmpty ? value : _anchors[start.Anchor] = value;
    }

    private List<YamlValue> ReadItems(int depth)
    {
        List<YamlValue> items = [];
        while (!_parser.TryConsume<SequenceEnd>(out _))
        {
            items.Add(Read(depth + 1));
        }

        return items;
    }

    private Dictionary<string, YamlValue> ReadFields(int depth)
    {
        var fields = new Dictionary<string, YamlValue>(StringComparer.Ordinal);
        var start = _parser.Current!;
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            var keyEvent = _parser.Current!;
            var key = Read(depth + 1).Text ?? throw CreateError(keyEvent, "a key must be text; quote values that start with {{");
            if (!fields.TryAdd(key, Read(depth + 1)))
            {
                throw CreateError(keyEvent, $"duplicate key {FreeTextTruncator.Truncate(key)}");
            }
        }

        fields.Remove("<<", out var merge);
        if (merge is not null)
        {
            foreach (var source in merge.Items ?? [merge])
            {
                if ((_mergedKeyCount += 1 + (source.Fields?.Count ?? 0)) > MaxMergedKeys)
                {
                    throw CreateError(start, "too many merged keys");
                }

                foreach (var (key, value) in source.Fields ?? [])
                {
                    fields.TryAdd(key, value);
                }
            }
        }

        return fields;
    }

    private static YamlException CreateError(ParsingEvent position, string message) => new(position.Start, position.End, message);
}
