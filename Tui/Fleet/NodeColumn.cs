namespace ClusterMonitor.Tui;

/// <summary>A column of the list of nodes: how wide it is, what it shows of a node, and by what it sorts.</summary>
/// <param name="unit">Of its numbers, as metrics name it; empty: it has none, or they are not known yet.</param>
internal abstract class NodeColumn(string word, string heading, string unit = "")
{
    public static readonly NodeColumn State = new StateColumn();
    public static readonly NodeColumn Name = new NameColumn();

    /// <summary>CPU over the last seconds.</summary>
    public static readonly NodeColumn Trail = new TrailColumn();

    public static readonly IReadOnlyList<NodeColumn> Numbers = [.. SummaryColumn.All.Select(c => new NumberColumn(c))];

    /// <summary>The default columns of the list; the name always comes first.</summary>
    public static readonly IReadOnlyList<NodeColumn> Usual =
        [State, Of(SummaryColumn.Cpu), Trail, .. SummaryColumn.All.Where(c => c.ListRank is not null && c != SummaryColumn.Cpu).Select(Of)];

    public string Word { get; } = word;
    public string Heading { get; } = heading;
    public virtual string Unit => unit;
    public virtual SummaryColumn? Number => null;
    public virtual bool IsNumber => false;

    /// <summary>The order of the list after a click on its heading.</summary>
    public virtual NodeColumn SortedBy => this;

    public abstract Column Layout { get; }

    public virtual string HeadingOf(int width) => Heading;

    public static NodeColumn Of(SummaryColumn column) => Numbers.First(c => c.Number == column);

    /// <summary>The one that a word means: a short name, or any metric. Null: none.</summary>
    public static NodeColumn? Parse(string word, out string complaint)
    {
        complaint = "";
        if (new[] { State, Trail }.FirstOrDefault(c => c.Word == word) is { } fixedOne)
        {
            return fixedOne;
        }

        return MetricChoice.Parse(word, out complaint) is not { } metric ? null
            : metric.Column is { } column ? Of(column)
            : new MetricColumn(metric);
    }

    /// <summary>A node's number; NaN when it has none.</summary>
    public virtual double ValueOf(FleetRow row) => double.NaN;

    /// <summary>Draws the cell of a node whose numbers are known.</summary>
    public abstract void Draw(TableCell cell, FleetRow row, FleetFreshness fleet);

    /// <summary>A share in the colour of its height, with a bar before it where there is room.</summary>
    protected static void DrawShare(TableCell cell, double share, FleetFreshness fleet)
    {
        var colour = share >= 0.75 ? cell.Theme.Level(share) : cell.Theme.Accent;
        DrawBar(cell, share, fleet.Colour(colour, cell.Theme));
        cell.Number(Quantity.Percent(share, cell.Buffer), cell.In(fleet.Colour(cell.Theme.Level(share), cell.Theme)));
    }

    /// <summary>Draws a number with its unit. Received and sent data have colours of their own.</summary>
    protected static void DrawAmount(TableCell cell, ReadOnlySpan<char> text, string unit, string metric, FleetFreshness fleet)
    {
        var isOut = metric.Contains("transmit", StringComparison.Ordinal) || metric.Contains("write", StringComparison.Ordinal);
        var colour = unit != "By/s" ? cell.Plain.Foreground : isOut ? cell.Theme.Mauve : cell.Theme.Cyan;
        cell.Number(text, cell.In(fleet.Colour(colour, cell.Theme)));
    }

    private static void DrawBar(TableCell cell, double share, uint colour)
    {
        const int PercentWidth = 4;
        var width = cell.Place.Width - PercentWidth - 1;
        if (width >= 4 && !double.IsNaN(share))
        {
            Bar.Draw(cell.Screen, cell.Place.X, cell.Y, width, share, cell.Theme, cell.Plain, colour);
        }
    }

    private sealed class StateColumn() : NodeColumn("state", "STATE")
    {
        public override Column Layout => new(Heading, 12, 12, 12, 3);

        public override void Draw(TableCell cell, FleetRow row, FleetFreshness fleet) =>
            cell.Text(row.State.Word(), cell.In(fleet.Colour(cell.Theme.StateColour(row.State), cell.Theme)));
    }

    private sealed class NameColumn() : NodeColumn("name", "NAME")
    {
        public override Column Layout => new(Heading, 10, 16, 30, 0);

        public override void Draw(TableCell cell, FleetRow row, FleetFreshness fleet) => cell.Text(row.Name, cell.Name);
    }

    private sealed class TrailColumn() : NodeColumn("trail", "LAST 60 s")
    {
        private const int SecondsPerCell = 3;

        public override NodeColumn SortedBy => Of(SummaryColumn.Cpu);

        public override Column Layout => new(Heading, 10, 14, 20, 6);

        public override string HeadingOf(int width) => $"LAST {width * SecondsPerCell} s";

        public override void Draw(TableCell cell, FleetRow row, FleetFreshness fleet)
        {
            // A node whose clock is a little off still ends at the right edge.
            var newest = row.Trail.LastSecond;
            var last = Math.Abs(newest - fleet.LastSecond) <= 3 ? newest : fleet.LastSecond;
            Sparkline.Draw(cell, row.Trail, last, SecondsPerCell, fleet.IsStale);
        }
    }

    private sealed class NumberColumn(SummaryColumn column) : NodeColumn(column.FilterWord, column.Heading, column.Unit)
    {
        public override SummaryColumn Number => column;

        public override bool IsNumber => true;

        /// <summary>As wide as its numbers and its heading with the mark of the order. Memory has the longest bar but CPU.</summary>
        public override Column Layout
        {
            get
            {
                if (column == SummaryColumn.Cpu)
                {
                    return new Column(Heading, 4, 18, 30, 1);
                }

                var least = Heading.Length + 1;
                var (comfortable, most) = Unit switch
                {
                    "1" => (least, Word == "mem" ? 16 : 12),
                    "By/s" => (Math.Max(least, 8), 9),
                    _ => (least, least + 1),
                };
                return new Column(Heading, comfortable, comfortable, Math.Max(least, most), column.ListRank ?? 6, RightAligned: true);
            }
        }

        public override double ValueOf(FleetRow row) => row.ValueOf(column);

        public override void Draw(TableCell cell, FleetRow row, FleetFreshness fleet)
        {
            var value = ValueOf(row);
            if (column == SummaryColumn.Cpu)
            {
                DrawBar(cell, double.IsNaN(value) ? 0 : value, fleet.Colour(Rgb.Default, cell.Theme));
                var isKnown = !fleet.IsStale && !double.IsNaN(value);
                cell.Number(Quantity.Percent(value, cell.Buffer), isKnown ? cell.Plain : cell.Muted);
            }
            else if (Unit == "1")
            {
                DrawShare(cell, value, fleet);
            }
            else
            {
                DrawAmount(cell, Quantity.Summary(value, Unit, cell.Buffer), Unit, column.Attribute?.Value ?? "", fleet);
            }
        }
    }
}

/// <param name="LastSecond">The newest whole second, since 1970.</param>
internal readonly record struct FleetFreshness(long LastSecond, bool IsStale)
{
    /// <summary>This colour, or none for what is not of now.</summary>
    public uint Colour(uint colour, Theme theme) => IsStale ? theme.Muted : colour;
}
