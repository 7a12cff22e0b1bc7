using System.Text.Json;
using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Extracts one value from streamed JSON while buffering at most one token.</summary>
/// <param name="path">
/// The path to the value, such as <c>data.0.state</c> or <c>data[0].state</c>. A name that contains dots must be quoted, as in
/// <c>status['db.main']</c> or <c>status."db.main"</c>.
/// </param>
/// <param name="readContainer">Whether to read an array or object at the path to its end. See <see cref="Container"/>.</param>
internal sealed partial class JsonValueExtractor(string path, bool readContainer = false)
{
    /// <summary>Any longer token aborts the search, even if it is not on the path.</summary>
    public const int MaxTokenBytes = 256 * 1024;

    public const int MaxDepth = 256;

    private readonly string[] _segments = ParsePath(path);
    private byte[] _buffer = new byte[4096];
    private int _length;
    private JsonReaderState _state = new(new JsonReaderOptions { MaxDepth = MaxDepth });

    // The number of path segments matched so far, and the index of the next element in the current array.
    private int _matchedDepth;
    private int _arrayIndex;
    private bool _isPropertyMatch;

    /// <summary>
    /// Gets the value as text, or null if it has not been found. Objects and arrays are represented as <c>{…}</c> and <c>[…]</c>.
    /// </summary>
    public string? Value { get; private set; }

    /// <summary>Gets the type of the value's first token.</summary>
    public JsonTokenType TokenType { get; private set; }

    public JsonContainerReader? Container { get; private set; }

    /// <summary>Gets a value indicating whether the search has entered the root array or object.</summary>
    public bool HasEnteredRoot => _matchedDepth > 0;

    /// <summary>Gets a value indicating whether the search is complete and further input is ignored.</summary>
    public bool IsDone { get; private set; }

    public void ProcessChunk(ReadOnlySpan<byte> chunk, bool isFinal)
    {
        if (IsDone)
        {
            return;
        }

        if (_length + chunk.Length > _buffer.Length)
        {
            Array.Resize(ref _buffer, Math.Max(_buffer.Length * 2, _length + chunk.Length));
        }

        chunk.CopyTo(_buffer.AsSpan(_length));
        _length += chunk.Length;
        var reader = new Utf8JsonReader(_buffer.AsSpan(0, _length), isFinal, _state);
        while (!IsDone && reader.Read())
        {
            ProcessToken(ref reader);
        }

        _state = reader.CurrentState;
        var consumed = (int)reader.BytesConsumed;
        _buffer.AsSpan(consumed, _length - consumed).CopyTo(_buffer);
        _length -= consumed;
        if (_length > MaxTokenBytes && !IsDone)
        {
            throw new JsonException($"token exceeds {MaxTokenBytes / 1024} KiB");
        }
    }

    private void ProcessToken(ref Utf8JsonReader reader)
    {
        if (Container is not null)
        {
            Container.ProcessToken(ref reader);
            IsDone = Container.IsComplete;
            return;
        }

        // An end token has the depth of its container, which is one less than the depth of the contents.
        var isEnd = reader.TokenType is JsonTokenType.EndObject or JsonTokenType.EndArray;
        if (isEnd)
        {
            IsDone = reader.CurrentDepth < _matchedDepth;
            return;
        }

        if (reader.CurrentDepth != _matchedDepth)
        {
            return;
        }

        if (reader.TokenType == JsonTokenType.PropertyName)
        {
            _isPropertyMatch = reader.ValueTextEquals(_segments[_matchedDepth - 1]);
            return;
        }

        // The root value always matches.
        if (_matchedDepth > 0 && !MatchNextValue())
        {
            return;
        }

        if (_matchedDepth == _segments.Length)
        {
            Value = reader.TokenType switch
            {
                JsonTokenType.StartObject => "{…}",
                JsonTokenType.StartArray => "[…]",
                JsonTokenType.String => reader.GetString(),
                _ => Encoding.UTF8.GetString(reader.ValueSpan),
            };
            TokenType = reader.TokenType;
            if (readContainer && TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray)
            {
                Container = new JsonContainerReader(reader.CurrentDepth);
                Container.ProcessToken(ref reader);
            }

            IsDone = Container is null;
        }
        else if (reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray)
        {
            _arrayIndex = reader.TokenType == JsonTokenType.StartArray ? 0 : -1;
            _isPropertyMatch = false;
            _matchedDepth++;
        }
        else
        {
            IsDone = true;
        }
    }

    private static string[] ParsePath(string path)
    {
        var segments = SegmentRegex().Matches(path);
        return segments.Sum(s => s.Length) == path.Length ? [.. segments.Select(s => s.Groups["name"].Value)] : path.Split('.');
    }

    [GeneratedRegex(
        """\G(\['(?<name>[^']+)'\]|\[(?<name>\d+)\]|\.?"(?<name>[^"]+)"|\.?(?<name>[^."\[]+))""", RegexOptions.CultureInvariant)]
    private static partial Regex SegmentRegex();

    private bool MatchNextValue() =>
        _arrayIndex < 0 ? _isPropertyMatch : (_arrayIndex++).ToString(CultureInfo.InvariantCulture) == _segments[_matchedDepth - 1];
}
