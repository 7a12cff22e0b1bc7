using ClusterMonitor.Tui.Views.Boards;

namespace ClusterMonitor.Tui.Views.Workloads;

/// <summary>Lists the workloads and nodes of all Kubernetes clusters, failures first, with the full reason of the selection.</summary>
internal sealed class KubernetesView : WorkloadsView
{
    private const string ViewName = "kubernetes";
    private const int MinHeightForDetails = 12;
    private const int MinDetailLines = 2;

    private static readonly WorkloadOrder?[] SortOrders = [WorkloadOrder.Name, null, WorkloadOrder.Node, WorkloadOrder.State, null, null];

    public KubernetesView()
        : base(ViewName, WorkloadKind.WorkloadKubernetes, CreateTable(), SortOrders)
    {
        Keys.Add("show only the selected namespace", new KeyboardShortcut(KeyboardShortcut.PaletteOnly, "namespace", 2, FilterByNamespace)
        {
            IsVisible = _ => Rows.Namespace.Length == 0 && Rows.Selected is { Kubernetes.Namespace.Length: > 0 },
        });
    }

    protected override string OpenLabel => "board";

    protected override string ItemsName => "Kubernetes objects";

    protected override string EmptyHint => "to monitor a cluster, press N in the node list and choose More options, then Kubernetes";

    protected override string FilterHint => "search by NAMESPACE/NAME, kind, state or reason";

    /// <summary>Shows the object that an alert is about. Returns false if it is not a Kubernetes alert.</summary>
    public static bool TryOpen(AppState state, AlertInfo? alert)
    {
        if (alert is null || KubernetesObjects.GetName(alert) is not { } name)
        {
            return false;
        }

        var view = (KubernetesView)state.GetView(ViewName);
        view.ShowItem(state, name);

        // The filter also matches longer names, reasons, other kinds and other clusters.
        var kind = alert.Attributes.GetValueOrDefault("kind");
        view.Rows.SelectWhenListed(line =>
            line.Node == alert.Node && KubernetesObjects.GetName(line) == name && (kind is null || line.Kubernetes.Kind == kind));
        state.Show(view);
        return true;
    }

    public static void DrawName(TableCell cell, string name) =>
        cell.DrawText(TruncateName(name, cell.Position.Width, cell.Theme), cell.NameStyle);

    /// <summary>Truncates a long name in the middle, because the objects of a namespace or Helm release share a prefix.</summary>
    public static string TruncateName(string name, int width, Theme theme)
    {
        var length = width - 1;
        if (name.Length <= width || length <= 0)
        {
            return name;
        }

        var prefixLength = length / 3;
        return $"{name[..prefixLength]}{theme.Ellipsis}{name[^(length - prefixLength)..]}";
    }

    public override string? GetSelectedNodeId(AppState state) => null;

    public override void Draw(Screen screen, Rect area, AppState state, Theme theme)
    {
        if (!IsReady(state) || Rows.Selected is not { } line || area.Height < MinHeightForDetails)
        {
            base.Draw(screen, area, state, theme);
            return;
        }

        var width = Math.Max(0, area.Width - 4);
        var status = TextWrapper.Wrap(line.Output.Length > 0 ? $"{line.State}: {line.Output}" : line.State, width).ToList();
        var (list, details) = area.SplitTop(area.Height - 2 - Math.Clamp(status.Count, MinDetailLines, area.Height / 3));
        base.Draw(screen, list, state, theme);
        var title = $"{line.Kubernetes.Kind} {KubernetesObjects.GetName(line)}";
        var inner = Panel.Draw(screen, details, theme, title, $"{line.Kubernetes.Application} on {line.Node}");
        foreach (var (i, text) in status.Take(inner.Height).Index())
        {
            screen.DrawField(inner.X + 1, inner.Y + i, text, width, new Style(theme.Text));
        }
    }

    /// <summary>The selection has its own panel, so the footer explains why a cluster is stale.</summary>
    protected override string GetFooter() => Rows.Rows.FirstOrDefault(KubernetesObjects.IsCluster)?.Output ?? "";

    protected override void Open(AppState state)
    {
        if (Rows.Selected is { } line)
        {
            BoardView.Open(state, BoardFormat.KubernetesBoard, line.Node, line.Kubernetes.Application);
        }
    }

    private static ViewTable<WorkloadLine> CreateTable() => new()
    {
        { new("NAME", 16, 32, 56, 0), (cell, line, _) => DrawName(cell, KubernetesObjects.GetName(line)) },
        { new("KIND", 11, 11, 11, 3, MinTableWidth: 100), (cell, line, _) => cell.DrawText(line.Kubernetes.Kind, cell.MutedStyle) },
        { new("READER", 8, 12, 20, 4, MinTableWidth: 120), (cell, line, _) => cell.DrawName(line.Node, cell.MutedStyle) },
        { new("STATE", 14, 14, 16, 0), (cell, line, _) => cell.DrawText(line.State, cell.GetStyle(GetStateColor(line, cell.Theme))) },
        {
            new("PODS", 7, 7, 9, 2, RightAligned: true),
            (cell, line, _) => cell.DrawNumber(KubernetesObjects.FormatReplicas(line), cell.DefaultStyle)
        },
        { new("REASON", 17, 20, 300, 1), (cell, line, _) => cell.DrawText(line.Output, cell.DefaultStyle) },
    };

    private static uint GetStateColor(WorkloadLine line, Theme theme) => line switch
    {
        { HasProblem: true } => theme.Error,
        { State: "available" or "ready" or "running" } => theme.Success,
        _ => theme.Muted,
    };

    private void FilterByNamespace(AppState state)
    {
        if (Rows.Selected?.Kubernetes is { Namespace.Length: > 0 } info)
        {
            Rows.SetFilter($"{info.Namespace}/");
        }
    }
}
