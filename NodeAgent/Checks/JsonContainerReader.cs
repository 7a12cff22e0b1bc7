using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>Counts the items of a streamed JSON array or object, and captures its text without whitespace.</summary>
/// <param name="depth">The depth of the container's start and end tokens.</param>
internal sealed class JsonContainerReader(int depth)
{
    /// <summary>Exceeds the longest expected value (2,000 characters), even if the server escapes every character.</summary>
    private const int MaxTextLength = 16 * 1024;

    private readonly StringBuilder _text = new();

    public int Count { get; private set; }

    public bool IsComplete { get; private set; }

    public bool IsTruncated => _text.Length > MaxTextLength;

    public string Text => _text.ToString();

    public void ProcessToken(ref Utf8JsonReader reader)
    {
        var isEnd = reader.TokenType is JsonTokenType.EndObject or JsonTokenType.EndArray;
        IsComplete = isEnd && reader.CurrentDepth == depth;
        if (!isEnd && reader.CurrentDepth == depth + 1 && reader.TokenType != JsonTokenType.PropertyName)
        {
            Count++;
        }

        if (IsTruncated)
        {
            return;
        }

        if (!isEnd && _text.Length > 0 && _text[^1] is not ('[' or '{' or ':'))
        {
            _text.Append(',');
        }

        var token = Encoding.UTF8.GetString(reader.ValueSpan);
        _text.Append(reader.TokenType switch
        {
            JsonTokenType.PropertyName => $"\"{token}\":",
            JsonTokenType.String => $"\"{token}\"",
            _ => token,
        });
    }
}
