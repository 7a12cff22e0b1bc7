using System.Buffers;
using System.Text.Json;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <summary>Parses one page of a Kubernetes list from a stream, one item at a time.</summary>
/// <param name="onItem">Receives each item. The element is valid only during the call.</param>
/// <param name="itemsProperty">The name of the top-level array.</param>
internal sealed class ListPageParser(Action<JsonElement> onItem, string itemsProperty = "items")
{
    private const int InitialBufferBytes = 64 * 1024;

    // By default, etcd limits an object to 1.5 MiB in its binary encoding.
    private const int MaxItemBytes = 8 << 20;

    private JsonReaderState _state;
    private string? _property;
    private string _continueToken = "";
    private bool _hasItems;

    /// <summary>Returns the continue token, which is empty on the last page.</summary>
    /// <exception cref="JsonException">The page is truncated or is not a list.</exception>
    public async Task<string> ParseAsync(Stream stream, CancellationToken cancellationToken)
    {
        var rented = ArrayPool<byte>.Shared.Rent(InitialBufferBytes);
        try
        {
            var buffer = rented;
            var length = 0;
            while (true)
            {
                var free = buffer.AsMemory(length);
                length += await stream.ReadAtLeastAsync(free, free.Length, throwOnEndOfStream: false, cancellationToken)
                    .ConfigureAwait(false);
                var isFinalBlock = length < buffer.Length;
                var consumed = ParseBlock(buffer.AsSpan(0, length), isFinalBlock);
                if (isFinalBlock)
                {
                    return _hasItems ? _continueToken : throw new JsonException($"the {itemsProperty} field is missing");
                }

                buffer.AsSpan(consumed).CopyTo(buffer);
                length -= consumed;
                if (length >= MaxItemBytes)
                {
                    throw new JsonException($"an object exceeds {MaxItemBytes >> 20} MiB");
                }

                if (length == buffer.Length)
                {
                    Array.Resize(ref buffer, 2 * length);
                }
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(rented);
        }
    }

    /// <summary>Returns the number of bytes consumed, which excludes an incomplete item.</summary>
    private int ParseBlock(ReadOnlySpan<byte> block, bool isFinalBlock)
    {
        var reader = new Utf8JsonReader(block, isFinalBlock, _state);
        var consumed = 0;
        while (reader.Read() && TryParseToken(ref reader))
        {
            _state = reader.CurrentState;
            consumed = (int)reader.BytesConsumed;
        }

        return consumed;
    }

    private bool TryParseToken(ref Utf8JsonReader reader)
    {
        switch (reader.TokenType, reader.CurrentDepth, _property)
        {
            case (JsonTokenType.PropertyName, 1, _):
                _property = reader.GetString();
                return true;
            case (JsonTokenType.StartArray or JsonTokenType.Null, 1, _) when _property == itemsProperty:
                _hasItems = true;
                return true;
            case (JsonTokenType.StartObject, 1, "metadata"):
                return TryParseObject(ref reader, metadata => _continueToken = metadata.GetText("continue"));
            case (JsonTokenType.StartObject, 2, _) when _property == itemsProperty:
                return TryParseObject(ref reader, onItem);
            default:
                return true;
        }
    }

    private static bool TryParseObject(ref Utf8JsonReader reader, Action<JsonElement> onObject)
    {
        if (!JsonDocument.TryParseValue(ref reader, out var document))
        {
            return false;
        }

        using (document)
        {
            onObject(document.RootElement);
            return true;
        }
    }
}
