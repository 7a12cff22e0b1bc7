namespace ClusterMonitor.Tui.Fleet;

/// <summary>An optional node list column for a <see cref="NodeProperty"/>.</summary>
internal sealed class PropertyColumn(NodeProperty property) : NodeColumn(property.Key, property.Heading)
{
    /// <summary>Gets the columns of all properties except those that are also summary columns.</summary>
    public static IReadOnlyList<NodeColumn> All { get; } =
        [.. NodeProperty.All.Where(p => SummaryColumn.Find(p.Key) is null).Select(p => new PropertyColumn(p))];

    public override bool IsNumeric => property.GetNumber is not null;

    public override NodeColumn SortColumn => IsNumeric ? this : Name;

    public override bool IsHighestFirst => IsNumeric && property != NodeProperty.Full;

    public override Column Layout
    {
        get
        {
            var width = Math.Max(Heading.Length + 1, property == NodeProperty.Ram ? "1000 MiB".Length : 0);
            return IsNumeric ? new Column(Heading, width, width, width, 2, RightAligned: true) : new Column(Heading, 12, 22, 32, 2);
        }
    }

    public override double GetValue(FleetRow row) => property.GetNumber?.Invoke(row) ?? double.NaN;

    public override void Draw(TableCell cell, FleetRow row, FleetFreshness freshness)
    {
        if (IsNumeric)
        {
            cell.DrawNumber(property.Format(row), cell.DefaultStyle);
        }
        else
        {
            cell.DrawText(property.Format(row), cell.DefaultStyle);
        }
    }
}
