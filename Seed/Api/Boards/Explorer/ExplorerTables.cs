namespace ClusterMonitor.Seed.Api.Boards.Explorer;

/// <summary>Formats the lines of a chart as a summary or as CSV.</summary>
internal static class ExplorerTables
{
    /// <summary>Keeps the response below the message size limit.</summary>
    private const int MaxCsvMebibytes = 3;

    /// <summary>Adds a row for each line. The earlier period is compared by its mean.</summary>
    /// <param name="earlierName">The name of the earlier period, or null if there is none.</param>
    public static void AddSummary(PanelData data, string unit, string? earlierName)
    {
        data.Columns.Add(["series", "last", "mean", "max", .. earlierName is null ? [] : new[] { earlierName, "change" }]);
        foreach (var series in data.Series)
        {
            var mean = GetMean(series.Values);
            var max = series.Values.Concat(series.Max).Aggregate(double.NaN, double.MaxNumber);
            var row = new PanelRow { Cells = { series.Name, series.Text, PanelUnits.Format(mean, unit), PanelUnits.Format(max, unit) } };
            if (earlierName is not null)
            {
                var earlier = GetMean(series.Earlier);
                var change = (mean - earlier) / Math.Abs(earlier);
                row.Cells.Add(PanelUnits.Format(earlier, unit));
                row.Cells.Add(double.IsFinite(change) ? change.ToString("+0%;-0%;0%", CultureInfo.InvariantCulture) : "-");
            }

            data.Rows.Add(row);
        }
    }

    /// <summary>Returns CSV (RFC 4180) with one row per step and one column per line. A gap is an empty cell.</summary>
    /// <param name="zoneId">An IANA time zone. UTC is used if the seed does not know it.</param>
    /// <exception cref="UserError">The chart has failed, or the result is too large.</exception>
    public static string FormatCsv(BoardFrame frame, string zoneId, string? earlierName)
    {
        var zone = Alerting.TimeZoneLookup.TryFind(zoneId, out var found) ? found : TimeZoneInfo.Utc;
        List<(string Heading, IReadOnlyList<double> Values)> columns = [];
        foreach (var panel in frame.Panels)
        {
            if (panel.Data.Error.Length > 0)
            {
                throw new UserError(panel.Data.Error);
            }

            var unit = panel.Unit.Length == 0 ? "" : $" ({(panel.Unit == "1" ? "ratio" : PanelUnits.GetName(panel.Unit))})";
            foreach (var series in panel.Data.Series)
            {
                var name = frame.Panels.Count > 1 ? $"{panel.Title} {series.Name}" : series.Name;
                columns.Add((name + unit, series.Values));
                columns.AddRange(series.Earlier.Count > 0 ? [($"{name}, {earlierName}{unit}", series.Earlier)] : []);
            }
        }

        var times = Enumerable.Range(0, columns.Count > 0 ? columns[0].Values.Count : 0)
            .Select(i => TimeZoneInfo.ConvertTime(DateTimeOffset.FromUnixTimeMilliseconds(frame.StartMs + (i * frame.StepMs)), zone))
            .ToList();

        // Spreadsheets do not parse a time with an offset, so a separate column tells the two instances of a repeated hour apart.
        if (times.Exists(time => time.Offset != times[0].Offset))
        {
            columns.Add(("UTC offset (hours)", times.ConvertAll(time => time.Offset.TotalHours)));
        }

        var csv = new CsvWriter();
        csv.WriteText([$"time ({zone.Id})", .. columns.Select(column => column.Heading)]);
        csv.EndRow();
        foreach (var (i, time) in times.Index())
        {
            csv.WriteText(time.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture));
            foreach (var (_, values) in columns)
            {
                csv.WriteText(double.IsNaN(values[i]) ? "" : FormatNumber(values[i]));
            }

            csv.EndRow();
            if (csv.Length > MaxCsvMebibytes << 20)
            {
                throw new UserError($"the CSV file would exceed {MaxCsvMebibytes} MiB; select fewer nodes or combine the series");
            }
        }

        return csv.ToString();
    }

    private static string FormatNumber(double value) => value.ToString(Math.Abs(value) < 1e6 ? "G6" : "0", CultureInfo.InvariantCulture);

    private static double GetMean(IEnumerable<double> values) => values.Where(double.IsFinite).DefaultIfEmpty(double.NaN).Average();
}
