namespace ClusterMonitor.Tui.Fleet;

/// <summary>Defines the layout, content and sort order of a column in the node list.</summary>
/// <param name="unit">The metric unit of the values, or an empty string if there is none or it is not known yet.</param>
internal abstract class NodeColumn(string key, string heading, string unit = "")
{
    /// <summary>Follows the disk usage of a node on which a file system is forecast to be full soon.</summary>
    public const char FillingSuffix = '!';

    public static readonly NodeColumn State = new StateColumn();
    public static readonly NodeColumn Name = new NameColumn();
    public static readonly NodeColumn Version = new VersionColumn();

    public static readonly NodeColumn CpuSparkline = new SparklineColumn();

    public static readonly IReadOnlyList<NodeColumn> NumericColumns = [.. SummaryColumn.All.Select(c => new NumericColumn(c))];

    /// <summary>The default columns, excluding the name column, which is always shown first.</summary>
    public static readonly IReadOnlyList<NodeColumn> DefaultColumns =
        [
            State,
            FromSummary(SummaryColumn.Cpu),
            CpuSparkline,
            .. SummaryColumn.All.Where(c => c.ListRank is not null && c != SummaryColumn.Cpu).Select(FromSummary),
        ];

    public string Key { get; } = key;
    public string Heading { get; } = heading;
    public virtual string Unit => unit;
    public virtual SummaryColumn? Summary => null;
    public virtual bool IsNumeric => false;

    /// <summary>Gets whether the column sorts in descending order by default.</summary>
    public virtual bool IsHighestFirst => IsNumeric;

    /// <summary>Gets the column to sort by when this column's heading is clicked.</summary>
    public virtual NodeColumn SortColumn => this;

    public abstract Column Layout { get; }

    public virtual string GetHeading(int width) => Heading;

    public static NodeColumn FromSummary(SummaryColumn column) => NumericColumns.First(c => c.Summary == column);

    /// <summary>Parses a short column name or a metric. Returns null if the text is invalid.</summary>
    public static NodeColumn? Parse(string key, out string error)
    {
        error = "";
        if (new[] { State, CpuSparkline, Version }.Concat(PropertyColumn.All).FirstOrDefault(c => c.Key == key) is { } builtIn)
        {
            return builtIn;
        }

        return MetricSelection.Parse(key, out error) is not { } metric ? null
            : metric.Column is { } column ? FromSummary(column)
            : new MetricColumn(metric);
    }

    /// <summary>Returns the value for a node, or NaN if the node has no value.</summary>
    public virtual double GetValue(FleetRow row) => double.NaN;

    /// <summary>Draws the cell for a node that has metric values.</summary>
    public abstract void Draw(TableCell cell, FleetRow row, FleetFreshness freshness);

    /// <summary>Draws a percentage colored by its level, preceded by a bar if there is enough space.</summary>
    protected static void DrawPercentage(TableCell cell, double ratio, FleetFreshness freshness)
    {
        var color = ratio >= 0.75 ? cell.Theme.GetLevelColor(ratio) : cell.Theme.Accent;
        DrawBar(cell, ratio, freshness.GetColor(color, cell.Theme));
        cell.DrawNumber(
            Quantity.Percent(ratio, cell.Buffer), cell.GetStyle(freshness.GetColor(cell.Theme.GetLevelColor(ratio), cell.Theme)));
    }

    /// <summary>Draws a value with its unit. Inbound and outbound rates use different colors.</summary>
    protected static void DrawQuantity(TableCell cell, ReadOnlySpan<char> text, string unit, string metric, FleetFreshness freshness)
    {
        var isOutbound = metric.Contains("transmit", StringComparison.Ordinal) || metric.Contains("write", StringComparison.Ordinal);
        var color = unit != "By/s" ? cell.DefaultStyle.Foreground : isOutbound ? cell.Theme.Mauve : cell.Theme.Cyan;
        cell.DrawNumber(text, cell.GetStyle(freshness.GetColor(color, cell.Theme)));
    }

    private static void DrawBar(TableCell cell, double ratio, uint color)
    {
        const int PercentWidth = 4;
        var width = cell.Position.Width - PercentWidth - 1;
        if (width >= 4 && !double.IsNaN(ratio))
        {
            BarGauge.Draw(cell.Screen, cell.Position.X, cell.Y, width, ratio, cell.Theme, cell.DefaultStyle, color);
        }
    }

    private sealed class StateColumn() : NodeColumn("state", "STATE")
    {
        public override Column Layout => new(Heading, 12, 12, 12, 3);

        public override void Draw(TableCell cell, FleetRow row, FleetFreshness freshness) =>
            cell.DrawText(row.DisplayStateName, cell.GetStyle(freshness.GetColor(cell.Theme.GetStateColor(row.DisplayState), cell.Theme)));
    }

    private sealed class NameColumn() : NodeColumn("name", "NAME")
    {
        public override Column Layout => new(Heading, 10, 16, 30, 0);

        public override void Draw(TableCell cell, FleetRow row, FleetFreshness freshness) => cell.DrawName(row.Name, cell.NameStyle);
    }

    private sealed class VersionColumn() : NodeColumn("version", "VERSION")
    {
        public override NodeColumn SortColumn => Name;

        public override Column Layout => new(Heading, 8, 10, 20, 2);

        public override void Draw(TableCell cell, FleetRow row, FleetFreshness freshness) =>
            cell.DrawText(row.Identity.AgentVersion, cell.DefaultStyle);
    }

    private sealed class SparklineColumn() : NodeColumn("trail", "LAST 60 s")
    {
        private const int SecondsPerCell = 3;

        public override NodeColumn SortColumn => FromSummary(SummaryColumn.Cpu);

        public override Column Layout => new(Heading, 10, 14, 20, 6);

        public override string GetHeading(int width) => $"LAST {width * SecondsPerCell} s";

        public override void Draw(TableCell cell, FleetRow row, FleetFreshness freshness)
        {
            // Tolerate small clock skew so that the sparkline still ends at the right edge.
            var newest = row.CpuHistory.LastSecond;
            var last = Math.Abs(newest - freshness.LatestUnixSeconds) <= 3 ? newest : freshness.LatestUnixSeconds;
            Sparkline.Draw(cell, row.CpuHistory, last, SecondsPerCell, freshness.IsStale);
        }
    }

    private sealed class NumericColumn(SummaryColumn column) : NodeColumn(column.FilterWord, column.Heading, column.Unit)
    {
        public override SummaryColumn Summary => column;

        public override bool IsNumeric => true;

        /// <summary>
        /// Gets a layout wide enough for the values and the heading with its sort indicator. CPU has the widest bar, followed by memory.
        /// </summary>
        public override Column Layout
        {
            get
            {
                if (column == SummaryColumn.Cpu)
                {
                    return new Column(Heading, 4, 18, 30, 1);
                }

                var minWidth = Heading.Length + 1;
                var (preferredWidth, maxWidth) = Unit switch
                {
                    "1" => (minWidth, Key == "mem" ? 16 : 12),
                    "By/s" => (Math.Max(minWidth, 8), 9),
                    _ => (minWidth, minWidth + 1),
                };
                return new Column(
                    Heading, preferredWidth, preferredWidth, Math.Max(minWidth, maxWidth), column.ListRank ?? 6, RightAligned: true);
            }
        }

        public override double GetValue(FleetRow row) => row.GetValue(column);

        public override void Draw(TableCell cell, FleetRow row, FleetFreshness freshness)
        {
            var value = GetValue(row);
            if (column == SummaryColumn.Cpu)
            {
                DrawBar(cell, double.IsNaN(value) ? 0 : value, freshness.GetColor(Rgb.Default, cell.Theme));
                var isKnown = !freshness.IsStale && !double.IsNaN(value);
                cell.DrawNumber(Quantity.Percent(value, cell.Buffer), isKnown ? cell.DefaultStyle : cell.MutedStyle);
            }
            else if (row.GetDiskResource(column) is { } resource)
            {
                var percent = Quantity.Percent(value, cell.Buffer);
                var isWide = cell.Position.Width >= resource.ShortName.Length + " 100%".Length;
                var text = isWide ? $"{resource.ShortName} {percent}" : $"{percent}{resource.Suffix}";
                cell.DrawNumber(text, cell.GetStyle(freshness.GetColor(cell.Theme.GetLevelColor(value), cell.Theme)));
            }
            else if (column == SummaryColumn.Disk && row.IsDiskFullSoon)
            {
                var text = $"{Quantity.Percent(value, cell.Buffer)}{FillingSuffix}";
                cell.DrawNumber(text, cell.GetStyle(freshness.GetColor(cell.Theme.Warning, cell.Theme)));
            }
            else if (Unit == "1")
            {
                DrawPercentage(cell, value, freshness);
            }
            else
            {
                DrawQuantity(cell, Quantity.Summary(value, Unit, cell.Buffer), Unit, column.Attribute?.Value ?? "", freshness);
            }
        }
    }
}

/// <param name="LatestUnixSeconds">The latest complete second, in Unix time.</param>
internal readonly record struct FleetFreshness(long LatestUnixSeconds, bool IsStale)
{
    /// <summary>Returns the specified color, or the muted color if the data is stale.</summary>
    public uint GetColor(uint color, Theme theme) => IsStale ? theme.Muted : color;
}
