using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using ClusterMonitor.Client.Dtos;

namespace ClusterMonitor.Client.Configuration;

/// <summary>
/// Reduces a database or JSON export of Uptime Kuma to the JSON text that the seed converts. Heartbeats, users and API keys are not read.
/// </summary>
internal static class KumaFileReader
{
    private const int MaxExportBytes = 32 << 20;
    private const int MaxAttempts = 6;

    private static readonly string[] Tables =
    [
        "monitor", "notification", "monitor_notification", "tag", "monitor_tag", "maintenance", "monitor_maintenance",
        "maintenance_status_page", "status_page", "status_page_cname", "group", "monitor_group", "incident", "setting",
    ];

    /// <exception cref="UserError">The file is unreadable, damaged or too large.</exception>
    public static ImportFile Read(string path)
    {
        try
        {
            using var rootAccess = ServiceAccountScope.AccessAsRoot(path);
            using var file = Open(Directory.Exists(path) ? throw new IOException("it is a directory; select kuma.db in it") : path);
            var start = new byte[SqliteFileReader.Magic.Length];
            var length = file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
            var text = !SqliteFileReader.Magic.SequenceEqual(start) ? ReadExport(start.AsSpan(0, length), file)
                : file.CanSeek ? ReadLiveDatabase(file, GetWalPath(path))
                : throw new IOException("a database cannot be read from a pipe; copy it to a file");
            return Encoding.UTF8.GetByteCount(text) <= ImportRequest.MaxTotalBytes
                ? new ImportFile { Name = path, Text = text }
                : throw new UserError($"{path}: the settings exceed {ImportRequest.MaxTotalBytes >> 20} MiB, or about 3,000 monitors");
        }
        catch (InvalidDataException e)
        {
            throw new UserError($"{path}: the database is damaged: {e.Message}; stop Uptime Kuma and copy the file again", e);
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

    private static FileStream Open(string path) =>
        new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);

    /// <summary><see cref="File.ResolveLinkTarget"/> resolves a relative target incorrectly if the path has no directory.</summary>
    private static string GetWalPath(string path) =>
        $"{new FileInfo(path).ResolveLinkTarget(returnFinalTarget: true)?.FullName ?? path}-wal";

    /// <summary>A checkpoint can rewrite pages during a read, so a result counts only if the next read confirms it.</summary>
    private static string ReadLiveDatabase(Stream database, string walPath)
    {
        string? previous = null;
        for (var attempt = 1; attempt <= MaxAttempts; attempt++)
        {
            try
            {
                using var wal = File.Exists(walPath) ? Open(walPath) : null;
                var text = ReadDatabase(database, wal);
                if (text == previous)
                {
                    return text;
                }

                previous = text;
            }
            catch (InvalidDataException) when (attempt < MaxAttempts)
            {
                previous = null;
            }
        }

        throw new IOException("the database keeps changing; stop Uptime Kuma and try again");
    }

    private static string ReadDatabase(Stream database, Stream? wal) => WriteJson(json =>
    {
        var reader = new SqliteFileReader(database, wal);
        json.WriteStartObject();
        json.WriteBoolean("wal_missing", reader.UsesWal && wal is null);
        json.WriteStartObject("tables");
        foreach (var entry in reader.ReadTable(1))
        {
            if (entry is [_, "table", string name, _, long rootPage, string sql] && Tables.Contains(name))
            {
                json.WriteStartObject(name);
                json.WriteString("sql", sql);
                json.WriteStartArray("rows");

                // The other settings include the key that signs sessions.
                foreach (var row in reader.ReadTable((uint)rootPage)
                    .Where(row => name != "setting" || row is [_, _, "serverTimezone" or "tlsExpiryNotifyDays", ..]))
                {
                    WriteRow(json, row);
                }

                json.WriteEndArray();
                json.WriteEndObject();
            }
        }

        json.WriteEndObject();
        json.WriteEndObject();
    });

    private static void WriteRow(Utf8JsonWriter json, List<object> row)
    {
        json.WriteStartArray();
        foreach (var value in row)
        {
            if (value is string text)
            {
                json.WriteStringValue(text);
            }
            else
            {
                json.WriteNumberValue(Convert.ToDouble(value, CultureInfo.InvariantCulture));
            }
        }

        json.WriteEndArray();
    }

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

        return WriteJson(json => CopyWithoutNulls(content.GetBuffer().AsSpan(0, (int)content.Length), json));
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

    private static string WriteJson(Action<Utf8JsonWriter> write)
    {
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            write(json);
        }

        return Encoding.UTF8.GetString(stream.ToArray());
    }
}
