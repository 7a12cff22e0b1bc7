using System.Text.Json;
using System.Text.RegularExpressions;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>The tables of Uptime Kuma, from either its JSON export or the rows that a client has read from its database.</summary>
internal sealed partial class KumaData
{
    private const int MaxColumns = 300;
    private const int MaxValues = 1_500_000;

    /// <summary>Limits the rows to about 80 MiB, or less in a small heap. A monitor has about 40 fields that are not empty.</summary>
    private const int MaxFields = 500_000;

    /// <summary>The memory overhead of a row, measured in fields.</summary>
    private const int FieldsPerRow = 4;

    private readonly Dictionary<string, List<SourceRecord>> _tables = new(StringComparer.Ordinal);
    private long _valueCount;
    private long _fieldCount;

    public bool IsExport { get; private set; }

    public bool IsWalMissing { get; private set; }

    public List<SourceRecord> this[string table] => _tables.TryGetValue(table, out var rows) ? rows : _tables[table] = [];

    /// <exception cref="UserError">The file is not from Uptime Kuma.</exception>
    public static KumaData Read(ImportFile file)
    {
        var data = new KumaData();
        try
        {
            var root = ImportBudget.ForCurrentHeap().ParseJson(file.Name, file.Text);
            if (root.At("monitorList").ValueKind == JsonValueKind.Array)
            {
                data.ReadExport(root);
                return data;
            }

            if (ParseColumns(root.At("tables", "monitor", "sql").Text()).Exists(column => column.Name == "accepted_statuscodes_json"))
            {
                data.IsWalMissing = root.At("wal_missing").IsTrue();
                foreach (var table in root.At("tables").Properties())
                {
                    data.ReadTable(table.Name, table.Value);
                }

                return data;
            }
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new UserError($"{file.Name}: not a valid JSON export of Uptime Kuma", e);
        }
        catch (InvalidDataException e)
        {
            throw new UserError($"{file.Name}: {e.Message}", e);
        }

        throw new UserError($"{file.Name}: not a database or JSON export of Uptime Kuma, because it has no list of monitors");
    }

    /// <summary>Returns the rows of a table, grouped by a column.</summary>
    public ILookup<string, SourceRecord> GroupBy(string table, string column) => this[table].ToLookup(row => row.GetRaw(column));

    /// <summary>Parses a CREATE TABLE statement. A row that is older than a column has no value for it, and takes the default.</summary>
    private static List<(string Name, string Default)> ParseColumns(string sql)
    {
        List<List<string>> definitions = [[]];
        var depth = 0;
        foreach (var token in TokenRegex().Matches(sql).Select(match => match.Value)
            .Where(token => token is not (['-', '-', ..] or ['/', '*', ..])))
        {
            depth += token switch { "(" => 1, ")" => -1, _ => 0 };
            if (depth == 1 && token == ",")
            {
                definitions.Add([]);
            }
            else if (depth > 0 && token is not ("(" or ")"))
            {
                definitions[^1].Add(token);
            }
        }

        return
        [
            .. definitions
                .Where(tokens => tokens.Count > 0
                    && tokens[0].ToUpperInvariant() is not ("CONSTRAINT" or "PRIMARY" or "FOREIGN" or "UNIQUE" or "CHECK"))
                .Take(MaxColumns)
                .Select(tokens => (Unquote(tokens[0]), Unquote(
                    tokens.SkipWhile(token => !token.Equals("DEFAULT", StringComparison.OrdinalIgnoreCase)).ElementAtOrDefault(1) ?? ""))),
        ];

        static string Unquote(string token) => token is ['\'' or '"' or '`' or '[', .. var text, _]
            ? text.Replace("''", "'", StringComparison.Ordinal)
            : token.Equals("NULL", StringComparison.OrdinalIgnoreCase) ? "" : token;
    }

    private static SourceRecord CreateRow(params IEnumerable<(string Column, string Value)> values)
    {
        var fields = new Dictionary<string, YamlValue>(StringComparer.Ordinal);
        foreach (var (column, value) in values.Where(field => field.Value.Length > 0))
        {
            fields[column] = new YamlValue(0) { Text = value };
        }

        return new SourceRecord(new YamlValue(0) { Fields = fields });
    }

    private void Add(string table, params IEnumerable<SourceRecord> rows)
    {
        foreach (var row in rows)
        {
            if ((_fieldCount += FieldsPerRow + (row.Value.Fields?.Count ?? 0)) > Math.Min(MaxFields, SeedMemory.HeapBytes / 1024))
            {
                throw new InvalidDataException("the file has too many monitors, tags and other settings");
            }

            this[table].Add(row);
        }
    }

    private void ReadTable(string name, JsonElement table)
    {
        var columns = ParseColumns(table.At("sql").Text());

        // Defaults are repeated in each row, so their length counts toward the limit.
        var rowSize = columns.Sum(column => 1 + ((column.Name.Length + column.Default.Length) / 64));
        foreach (var values in table.At("rows").Items().Select(row => row.Items()))
        {
            if ((_valueCount += rowSize) > MaxValues)
            {
                throw new InvalidDataException($"the database has more than {MaxValues:N0} values");
            }

            // The first value is the row ID, which SQLite stores in place of an INTEGER PRIMARY KEY column.
            Add(name, CreateRow(columns.Select((column, index) => (
                column.Name,
                column.Name == "id" ? values.FirstOrDefault().ToString()
                    : index + 1 < values.Count ? values[index + 1].ToString()
                    : column.Default))));
        }
    }

    private void ReadExport(JsonElement root)
    {
        IsExport = true;
        Add("notification", root.At("notificationList").Items().Select(item => new SourceRecord(SourceRecord.FromJson(item))));
        foreach (var monitor in root.At("monitorList").Items())
        {
            var id = ("monitor_id", monitor.At("id").ToString());
            Add("monitor", new SourceRecord(SourceRecord.FromJson(monitor)));
            Add("monitor_notification", monitor.At("notificationIDList").Properties()
                .Where(link => link.Value.IsTrue())
                .Select(link => CreateRow(id, ("notification_id", link.Name))));
            Add("monitor_tag", monitor.At("tags").Items()
                .Select(tag => CreateRow(id, ("name", tag.At("name").Text()), ("value", tag.At("value").Text()))));
        }
    }

    /// <summary>Each quoted form also matches without its closing quote, which keeps the scan linear.</summary>
    [GeneratedRegex("""--.*|/\*(?s:.*?)(\*/|\z)|'(?>[^']+|'')*'?|"[^"]*"?|`[^`]*`?|\[[^\]]*\]?|[(),]|[^\s(),]+""")]
    private static partial Regex TokenRegex();
}
