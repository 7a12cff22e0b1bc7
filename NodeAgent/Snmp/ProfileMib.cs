using System.Buffers;
using ClusterMonitor.NodeAgent.Collectors.Linux;

namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>Maps the objects of a profile, or the custom OIDs of a check, to metrics.</summary>
internal sealed class ProfileMib(IReadOnlyList<OidMapping> mappings)
{
    public const int MaxRows = 256;

    private const int MaxTextChars = 200;

    // Absent sensors report values such as -128 and 65535.
    private const double MinCelsius = -100;
    private const double MaxCelsius = 250;

    // Leaves room for three decimal places in a 64-bit integer.
    private const double MaxGaugeValue = 9e15;

    private static readonly SearchValues<char> NumberChars = SearchValues.Create("0123456789.+-");

    public IReadOnlyList<SnmpOid> Columns { get; } =
        [.. mappings.SelectMany(mapping => mapping.Columns).Select(ToColumn).DistinctBy(oid => oid.ToString())];

    /// <summary>Reads the columns.</summary>
    /// <param name="readInstances">Whether to request an OID directly if it has no descendants, because it may be a table cell.</param>
    public async Task<SnmpTable> ReadAsync(SnmpClient client, bool readInstances, SnmpWarnings warnings)
    {
        var table = await client.WalkAsync(Columns, warnings).ConfigureAwait(false);
        foreach (var column in Columns.Where(column => readInstances && table.GetColumn(column).Count == 0))
        {
            if (await client.GetAsync(column).ConfigureAwait(false) is { Exists: true } value)
            {
                table.GetColumn(column).Add(new SnmpVariable(column, value));
            }
        }

        return table;
    }

    /// <summary>Returns the names of the mappings for which the device has no usable value.</summary>
    public List<string> GetUnmatchedNames(SnmpTable table) =>
    [
        .. mappings
            .Where(mapping => !GetRows(table, mapping).Exists(row => mapping.Metric == OidMapping.Status || row.Value is not null))
            .Select(mapping => mapping.Name),
    ];

    /// <summary>Adds the series. If several mappings produce the same series, the first one is used, except for states.</summary>
    public void AddReadings(SnmpTable table, ReadingsBuilder readings, SnmpWarnings warnings)
    {
        var states = new OrderedDictionary<(string Type, string Device, string State), bool?>();
        var hasMemory = false;
        foreach (var mapping in mappings)
        {
            var rows = GetRows(table, mapping);
            switch (mapping.Metric)
            {
                case OidMapping.Cpu when GetMax(rows, 1) is { } busy:
                    HostResourcesMib.AddCpu(readings, ToFixedPoint(busy, 4));
                    break;
                case OidMapping.Memory when !hasMemory && rows.Select(GetUsage).MaxBy(usage => usage?.Ratio) is { } usage:
                    hasMemory = true;
                    AddMemory(readings, usage);
                    break;
                case OidMapping.BatteryCharge when GetMax(rows, 1) is { } charge:
                    readings.AddGauge(mapping.Metric, "1", -4, ToFixedPoint(charge, 4), UpsMib.Attributes);
                    break;
                case OidMapping.BatteryTimeLeft when GetMax(rows, int.MaxValue) is { } seconds:
                    readings.AddGauge(mapping.Metric, "s", 0, ToFixedPoint(seconds, 0), UpsMib.Attributes);
                    break;
                case OidMapping.UpsLoad when GetMax(rows, 2) is { } load:
                    readings.AddGauge(mapping.Metric, "1", -4, ToFixedPoint(load, 4), UpsMib.Attributes);
                    break;
                case OidMapping.Filesystem or OidMapping.Temperature or OidMapping.Status or null:
                    var names = new SnmpNameSet();
                    var namedRows = rows.ConvertAll(row => (Row: row, Name: names.AddUnique(row.GetName())));
                    warnings.ApplyLimit(namedRows, MaxRows, $"rows for {mapping.Name}", row => row.Name);
                    foreach (var row in namedRows)
                    {
                        AddRow(row.Row, row.Name, readings, states);
                    }

                    break;
            }
        }

        foreach (var ((type, device, state), value) in states)
        {
            // Ignore a low battery while it is recharging, as for UPS-MIB.
            var isRecharging = state == "low" && states.GetValueOrDefault((type, device, "discharging")) == false;
            readings.AddStatus(type, device, state, isRecharging ? false : value);
        }
    }

    private static void AddRow(Row row, string name, ReadingsBuilder readings, OrderedDictionary<(string, string, string), bool?> states)
    {
        var mapping = row.Mapping;
        switch (mapping.Metric)
        {
            case OidMapping.Filesystem when GetUsage(row) is { Total: { } total } usage:
                HostResourcesMib.AddFilesystem(readings, name, "disk", usage.Used, total);
                break;
            case OidMapping.Temperature when row.Value is > MinCelsius and < MaxCelsius and { } celsius:
                readings.AddGauge(mapping.Metric, "Cel", -3, ToFixedPoint(celsius, 3), ("sensor", name));
                break;
            case OidMapping.Status:
                var text = row.GetText(mapping.Oid);
                var isKnown = mapping.States.Any(state => state.Values.IsMatch(text));
                foreach (var (state, values) in mapping.States.Where(state => state.State != "ok"))
                {
                    var key = (mapping.Type, mapping is { Type: "ups", NameOid: null } ? UpsMib.Device : name, state);
                    var previous = states.GetValueOrDefault(key);
                    states[key] = isKnown ? previous == true || values.IsMatch(text) : previous;
                }

                break;
            case null:
                (string, string)[] attributes = row.IsScalar && mapping.NameOid is null ? [] : [("device", name)];
                if (mapping.IsCounter)
                {
                    var count = row.Value is >= 0 and < long.MaxValue ? ToFixedPoint(row.Value.Value, 0) : MetricValue.Missing;
                    readings.AddCounter(mapping.Name, mapping.Unit, 0, count, attributes);
                }
                else
                {
                    var value = row.Value is > -MaxGaugeValue and < MaxGaugeValue ? ToFixedPoint(row.Value.Value, 3) : MetricValue.Missing;
                    readings.AddGauge(mapping.Name, mapping.Unit, -3, value, attributes);
                }

                break;
        }
    }

    private static void AddMemory(ReadingsBuilder readings, Usage usage)
    {
        if (usage.Total is { } total)
        {
            readings.AddGauge("system.memory.limit", "By", 0, total);
            HostResourcesMib.AddUsage(readings, "system.memory", usage.Used, total - usage.Used);
        }

        readings.AddGauge("system.memory.utilization", "1", -4, ToFixedPoint(usage.Ratio, 4), ("state", "used"));
    }

    private static Usage? GetUsage(Row row)
    {
        var mapping = row.Mapping;
        var (used, free) = (row.GetScaled(mapping.UsedOid), row.GetScaled(mapping.FreeOid));
        var total = row.GetScaled(mapping.TotalOid) ?? used + free;
        var ratio = row.GetNumber(mapping.PercentOid) / 100 ?? (used ?? total - free) / total;
        return ratio is >= 0 and <= 1 ? new Usage(ratio.Value, total is > 0 and < long.MaxValue ? (long)total : null) : null;
    }

    private static double? GetMax(List<Row> rows, double limit) => rows.Select(row => row.Value).Where(n => n >= 0 && n <= limit).Max();

    private static long ToFixedPoint(double value, int decimals) => (long)Math.Round(value * Math.Pow(10, decimals));

    private static List<Row> GetRows(SnmpTable table, OidMapping mapping) =>
    [
        .. table.GetRows(ToColumn(mapping.Oid))
            .Where(index => mapping.Oid.Parts[^1] != 0 || index.Parts is [0, ..])
            .Select(index => new Row(table, mapping, index))
            .Where(row => !row.IsIgnored(mapping.Oid) && mapping.Where.All(filter => filter.Values.IsMatch(row.GetText(filter.Oid)))),
    ];

    // A walk returns only the descendants of an OID, so a scalar is read through its parent.
    private static SnmpOid ToColumn(SnmpOid oid) => oid.Parts is [_, _, .., 0] ? new SnmpOid(oid.Parts[..^1].ToArray()) : oid;

    /// <param name="Total">The size in bytes, or null if the device reports only a percentage.</param>
    private sealed record Usage(double Ratio, long? Total)
    {
        public long Used => (long)Math.Round(Ratio * Total.GetValueOrDefault());
    }

    private sealed record Row(SnmpTable Table, OidMapping Mapping, SnmpOid Index)
    {
        public double? Value => GetScaled(Mapping.Oid);

        /// <summary>Gets whether the mapping names a single object rather than a column.</summary>
        public bool IsScalar => Index.Parts.IsEmpty || (Index.Parts is [0] && Mapping.Oid.Parts[^1] == 0);

        public string GetText(SnmpOid oid) => Table.Get(ToColumn(oid), Index) switch
        {
            { Number: { } number } => number.ToString(CultureInfo.InvariantCulture),
            { Type: SnmpType.Counter64 } value => value.Bits.ToString(CultureInfo.InvariantCulture),
            { Type: SnmpType.ObjectIdentifier } value => value.Oid.ToString(),
            var value => value.GetText(MaxTextChars),
        };

        public bool IsIgnored(SnmpOid oid) => Mapping.Ignore?.IsMatch(GetText(oid)) ?? false;

        public double? GetScaled(SnmpOid? oid) => GetNumber(oid) * Mapping.Scale / Math.Pow(10, Precision);

        /// <summary>Returns a number, or the number at the start of a string such as "22.5 degrees".</summary>
        public double? GetNumber(SnmpOid? oid)
        {
            if (oid is not { } column || IsIgnored(column) || GetText(column) is var text && !text.Contains(Mapping.After))
            {
                return null;
            }

            var rest = text.AsSpan(text.IndexOf(Mapping.After, StringComparison.Ordinal) + Mapping.After.Length).TrimStart();
            if (rest.IndexOfAnyExcept(NumberChars) is >= 0 and var end)
            {
                rest = rest[..end];
            }

            return double.TryParse(rest, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : null;
        }

        public string GetName()
        {
            var words = (Mapping.NameOid is { } oid ? GetText(oid) : "").Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .TakeWhile(word => !Mapping.NameStopWords.Contains(word.TrimEnd(','), StringComparer.OrdinalIgnoreCase));
            return string.Join(' ', words).TrimEnd(',') is { Length: > 0 } name ? name
                : IsScalar ? Mapping.Name
                : $"{Mapping.Name} {Index}";
        }

        private long Precision => Mapping.PrecisionOid is { } oid ? Math.Clamp(Table.Get(ToColumn(oid), Index).Number ?? 0, 0, 9) : 0;
    }
}
