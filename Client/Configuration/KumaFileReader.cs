using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using ClusterMonitor.Client.Dtos;

namespace ClusterMonitor.Client.Configuration;

/// <summary>Prepares a database or JSON export of Uptime Kuma for an import. Only the seed can read a database.</summary>
internal static class KumaFileReader
{
    private const int MaxExportBytes = 32 << 20;

    private static ReadOnlySpan<byte> DatabaseHeader => "SQLite format 3\0"u8;

    /// <summary>Returns either the text of an export, or the upload of a database.</summary>
    /// <exception cref="UserError">The file is unreadable, of another format or too large.</exception>
    public static (ImportFile? Export, KumaDatabaseUpload? Database) Open(string path)
    {
        try
        {
            using var rootAccess = ServiceAccountScope.AccessAsRoot(path);
            using var file = OpenShared(Directory.Exists(path) ? throw new IOException("it is a directory; select kuma.db in it") : path);
            var start = new byte[DatabaseHeader.Length];
            var length = file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
            if (DatabaseHeader.SequenceEqual(start))
            {
                return file.CanSeek
                    ? (null, new KumaDatabaseUpload(path))
                    : throw new IOException("a database cannot be read from a pipe; copy it to a file");
            }

            var text = ReadExport(start.AsSpan(0, length), file);
            return Encoding.UTF8.GetByteCount(text) <= ImportRequest.MaxTotalBytes
                ? (new ImportFile { Name = path, Text = text }, null)
                : throw CreateSizeError(path);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            var location = e is JsonException { LineNumber: > 0 and var line } ? $" (invalid JSON in line {line + 1})" : "";
            throw new UserError($"{path}: not an SQLite database or a JSON export of Uptime Kuma{location}", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UserError($"cannot read {path}: {e.Message}", e);
        }
    }

    public static UserError CreateSizeError(string name) =>
        new($"{name}: the settings exceed {ImportRequest.MaxTotalBytes >> 20} MiB, or about 3,000 monitors");

    public static FileStream OpenShared(string path) =>
        new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);

    /// <summary>Removes the indentation and null values, which make up most of an export.</summary>
    private static string ReadExport(ReadOnlySpan<byte> start, Stream file)
    {
        using var content = new MemoryStream();
        content.Write(start.StartsWith(Encoding.UTF8.Preamble) ? start[Encoding.UTF8.Preamble.Length..] : start);
        var buffer = new byte[1 << 16];
        for (int length; (length = file.Read(buffer)) > 0;)
        {
            content.Write(content.Length + length <= MaxExportBytes
                ? buffer.AsSpan(0, length)
                : throw new IOException($"it is not an SQLite database, and a JSON export is limited to {MaxExportBytes >> 20} MiB"));
        }

        using var output = new MemoryStream();
        using (var json = new Utf8JsonWriter(output, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            CopyWithoutNulls(content.GetBuffer().AsSpan(0, (int)content.Length), json);
        }

        return Encoding.UTF8.GetString(output.ToArray());
    }

    /// <summary>Stops as soon as the output exceeds the upload limit.</summary>
    private static void CopyWithoutNulls(ReadOnlySpan<byte> source, Utf8JsonWriter json)
    {
        var reader = new Utf8JsonReader(source);
        while (json.BytesCommitted + json.BytesPending <= ImportRequest.MaxTotalBytes && reader.Read())
        {
            if (reader.TokenType == JsonTokenType.PropertyName)
            {
                var name = reader.GetString()!;
                if (reader.Read() && reader.TokenType == JsonTokenType.Null)
                {
                    continue;
                }

                json.WritePropertyName(name);
            }

            switch (reader.TokenType)
            {
                case JsonTokenType.StartObject:
                    json.WriteStartObject();
                    break;
                case JsonTokenType.EndObject:
                    json.WriteEndObject();
                    break;
                case JsonTokenType.StartArray:
                    json.WriteStartArray();
                    break;
                case JsonTokenType.EndArray:
                    json.WriteEndArray();
                    break;
                case JsonTokenType.String:
                    json.WriteStringValue(reader.GetString());
                    break;
                default:
                    json.WriteRawValue(reader.ValueSpan);
                    break;
            }
        }
    }
}
