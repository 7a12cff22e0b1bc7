using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Hocon;

namespace ClusterMonitor.Client.Configuration;

/// <summary>
/// Converts between JSON and HOCON values. Entries are stored as JSON, which is valid HOCON and preserves the type of each scalar.
/// </summary>
internal static class ConfigJson
{
    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static string Serialize(HoconObject body)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, WriterOptions))
        {
            Write(writer, body);
        }

        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    /// <summary>Converts JSON without parsing it as HOCON, so strings and keys are always literal.</summary>
    /// <exception cref="InvalidOperationException">A string is not valid Unicode.</exception>
    /// <exception cref="ArgumentException">An object contains a duplicate key.</exception>
    public static HoconValue ToHocon(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object =>
            new HoconObject([.. json.EnumerateObject().Select(field => KeyValuePair.Create(field.Name, ToHocon(field.Value)))], default),
        JsonValueKind.Array => new HoconArray([.. json.EnumerateArray().Select(ToHocon)], default),
        JsonValueKind.String => new HoconScalar(json.GetString()!, quoted: true, default),
        _ => new HoconScalar(json.GetRawText(), quoted: false, default),
    };

    private static void Write(Utf8JsonWriter writer, HoconValue value)
    {
        switch (value)
        {
            case HoconObject block:
                writer.WriteStartObject();
                foreach (var (key, field) in block.Fields)
                {
                    writer.WritePropertyName(key);
                    Write(writer, field);
                }

                writer.WriteEndObject();
                break;
            case HoconArray list:
                writer.WriteStartArray();
                foreach (var item in list.Items)
                {
                    Write(writer, item);
                }

                writer.WriteEndArray();
                break;
            case HoconScalar { IsQuoted: false, Text: var text } when text is "null" or "true" or "false" || IsCanonicalNumber(text):
                writer.WriteRawValue(text);
                break;
            case HoconScalar scalar:
                writer.WriteStringValue(scalar.Text);
                break;
        }
    }

    // Clients parse numbers as doubles, which would turn the version 1.10 into 1.1. Such values are written as strings.
    private static bool IsCanonicalNumber(string text) =>
        double.TryParse(text, NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
        && double.IsFinite(number) && number.ToString(CultureInfo.InvariantCulture) == text;
}
