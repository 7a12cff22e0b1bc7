namespace ClusterMonitor.Tui.Views.Settings;

/// <summary>Lists the members of the Akka cluster.</summary>
internal sealed class MembersPanel
{
    private readonly ViewTable<ClusterMemberDto> _table = new()
    {
        { new("NODE", 8, 16, 40, 0), (cell, member, _) => cell.DrawName(member.Node ?? "", cell.NameStyle) },
        { new("ADDRESS", 21, 21, 48, 2), (cell, member, _) => cell.DrawText(member.Address, cell.MutedStyle) },
        { new("ROLE", 5, 5, 8, 4), (cell, member, _) => cell.DrawText(member.Role, cell.DefaultStyle) },
        { new("STATE", 11, 11, 12, 1), DrawStatus },
        { new("LAST HEARTBEAT", 14, 14, 400, 3), DrawHeartbeat },
    };

    private string? _error;

    public RowList<ClusterMemberDto> List { get; } = new(static (a, b) => a.Address == b.Address) { PinsFirstRow = true };

    public bool IsLoaded => _error is not null;

    public IEnumerable<SeedRequest> GetRequests(AppState state)
    {
        var fleet = state.LiveFleet;
        if (!fleet.IsLoaded)
        {
            yield break;
        }

        // With the known version, the response contains only the nodes that have just changed.
        var pull = new FleetPull { Members = true, Parts = true, SeedIncarnation = fleet.SeedIncarnation, KnownVersion = fleet.Version };
        yield return new SeedRequest("members", pull, response =>
        {
            _error = response is FleetFrame ? "" : (response as QueryRefused)?.Text ?? "no response from the seed";
            List.SetRows(response is FleetFrame frame ? [.. ClusterMemberDto.From(frame, fleet)] : []);
        })
        { Interval = TimeSpan.FromSeconds(1) };
    }

    public void Draw(Screen screen, Rect area, AppState state, Theme theme, bool hasFocus)
    {
        var inner = Panel.Draw(screen, area, theme, "Akka cluster members");
        if (List.Rows.Count == 0)
        {
            Panel.DrawMessage(screen, inner, _error ?? $"loading {theme.Ellipsis}", theme);
        }
        else if (hasFocus)
        {
            _table.Draw(screen, inner, List, state, theme);
        }
        else
        {
            _table.Draw(screen, inner, List.Rows, state, theme);
        }
    }

    private static void DrawStatus(TableCell cell, ClusterMemberDto member, AppState state) =>
        cell.DrawText(member.Status, member.Status == "up" ? cell.DefaultStyle : cell.GetStyle(cell.Theme.Error));

    private static void DrawHeartbeat(TableCell cell, ClusterMemberDto member, AppState state)
    {
        if (member.LastHeartbeat is { } time)
        {
            cell.DrawText(cell.FormatTime(time.ToUnixTimeMilliseconds(), state.Clock), cell.DefaultStyle);
        }
        else if (member.Role == AkkaConfig.AgentRole)
        {
            cell.DrawText("disconnected", cell.MutedStyle);
        }
    }
}
