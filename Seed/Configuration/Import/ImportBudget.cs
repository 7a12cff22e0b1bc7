using System.Text.Json;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>
/// Limits the files of an import to what the seed's heap can convert. The file size is not enough, because an empty object takes three
/// bytes in a file, but kilobytes as a converted entry.
/// </summary>
internal sealed class ImportBudget(long heapBytes)
{
    private const int HeapBytesPerValue = 1 << 10;
    private const int ValuesPerCollection = 8;

    private long _valueCount;

    public static ImportBudget ForCurrentHeap() => new(SeedMemory.HeapBytes);

    /// <summary>Lowers a limit for expanded text, in characters, to what the heap allows.</summary>
    public static long LimitTextLength(long maxLength) => Math.Min(maxLength, SeedMemory.HeapBytes / 32);

    /// <param name="isCollection">Whether the value is an object or a list.</param>
    /// <exception cref="UserError">The import is too large.</exception>
    public void AddValue(string fileName, bool isCollection)
    {
        _valueCount += isCollection ? ValuesPerCollection : 1;
        if (_valueCount > heapBytes / HeapBytesPerValue)
        {
            throw new UserError(
                $"{fileName}: the import has too many values for the memory of the seed; import it in parts, or give the seed more memory");
        }
    }

    /// <summary>Counts the values before it parses the text.</summary>
    /// <exception cref="UserError">The import is too large.</exception>
    /// <exception cref="JsonException">The text is not valid JSON.</exception>
    public JsonElement ParseJson(string fileName, string text)
    {
        var utf8 = Encoding.UTF8.GetBytes(text);
        var reader = new Utf8JsonReader(utf8);
        while (reader.Read())
        {
            if (reader.TokenType is not (JsonTokenType.PropertyName or JsonTokenType.EndObject or JsonTokenType.EndArray))
            {
                AddValue(fileName, isCollection: reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray);
            }
        }

        return JsonElement.Parse(utf8);
    }
}
