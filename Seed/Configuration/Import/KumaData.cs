using System.Text.Json;

namespace ClusterMonitor.Seed.Configuration.Import;

/// <summary>The tables of Uptime Kuma, from either its JSON export or the output of <see cref="KumaDatabaseReader"/>.</summary>
internal sealed class KumaData
{
    /// <summary>Limits the rows to about 80 MiB, or less in a small heap. A monitor has about 40 fields that are not empty.</summary>
    private const int MaxFields = 500_000;

    /// <summary>The memory overhead of a row, measured in fields.</summary>
    private const int FieldsPerRow = 4;

    private readonly Dictionary<string, List<SourceRecord>> _tables = new(StringComparer.Ordinal);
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

            if (root.At("tables", "monitor", "columns").Items().Any(column => column.Text() == "accepted_statuscodes_json"))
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
        var columns = table.At("columns").Items().Select(column => column.Text()).ToList();
        Add(name, table.At("rows").Items().Select(row => CreateRow(columns.Zip(row.Items().Select(value => value.ToString())))));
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
}
