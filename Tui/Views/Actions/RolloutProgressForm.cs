using ClusterMonitor.Tui.Forms.Settings;
using static ClusterMonitor.Client.Fleet.RolloutStates;

namespace ClusterMonitor.Tui.Views.Actions;

/// <summary>Confirms a planned rollout or shows its progress. Closing the form stops the rollout after the current batch.</summary>
internal sealed class RolloutProgressForm : Form
{
    private const int MaxRows = 12;

    /// <summary>The width of a line of output in an 80-column terminal.</summary>
    private const int OutputWidth = 72;

    /// <summary>If the nodes do not fit, those that need attention are listed.</summary>
    private static readonly string[] Priority = [Failed, Blocked, Running, Verifying, Ready, Succeeded, Skipped];

    private Rollout _rollout;
    private int _responseCount;

    public RolloutProgressForm(Rollout rollout, string reason = "", long waitMs = 0)
    {
        _rollout = rollout;
        var blockedCount = rollout.Nodes.Count(node => node.State == Blocked);
        var start = new RolloutRequest { Operation = RolloutOperation.Start, SkipsBlocked = true, Reason = reason, WaitMs = waitMs };

        // Cancel comes first so that pressing Enter does not run an action by accident.
        Actions = rollout.State switch
        {
            Planned =>
            [
                new("Cancel", state => state.Form = null) { ShortcutKeys = "nN" },
                new(blockedCount > 0 ? $"Skip {blockedCount} and run" : "Run", state => Send(state, start)) { ShortcutKeys = "yY" },
            ],
            Running => [new("Stop after this batch", state => Send(state, new RolloutRequest { Operation = RolloutOperation.Stop }))],
            _ => [new("Close", state => state.Form = null)],
        };
        Message = Describe(rollout);
    }

    public override string Title => $"Rollout: {_rollout.State}";

    public override IReadOnlyList<FormField> Fields => [];

    public override IReadOnlyList<FormAction> Actions { get; }

    public override int PreviewHeight => Math.Min(MaxRows, _rollout.Nodes.Sum(node => 1 + WrapOutput(node).Count()));

    public override IEnumerable<SeedRequest> GetRequests(AppState state) => _rollout.State != Running ? [] :
    [
        new($"rollout {_rollout.Id} {_responseCount}", new RolloutRequest { Id = _rollout.Id }, response => Apply(state, response))
        {
            Interval = TimeSpan.FromSeconds(2),
        },
    ];

    public override void DrawPreview(Screen screen, Rect area, Theme theme)
    {
        var fits = _rollout.Nodes.Count <= area.Height;
        var nodes = fits ? _rollout.Nodes : _rollout.Nodes.OrderBy(node => Array.IndexOf(Priority, node.State)).Take(area.Height - 1);
        var width = Math.Min(24, _rollout.Nodes.Max(node => node.Name.Length));
        var (y, spareLines) = (area.Y, area.Height - _rollout.Nodes.Count);
        foreach (var node in nodes)
        {
            var color = node.State switch { Failed => theme.Error, Blocked => theme.Warning, Succeeded => theme.Success, _ => theme.Text };
            var text = $"{node.Name.PadRight(width)}  {node.State,-9}  {node.Text}";
            screen.DrawField(area.X + 1, y++, text, area.Width - 2, new Style(color));
            foreach (var line in WrapOutput(node).TakeLast(spareLines))
            {
                screen.DrawField(area.X + 3, y++, line, area.Width - 4, new Style(theme.Muted));
                spareLines--;
            }
        }

        if (!fits && area.Height > 0)
        {
            screen.DrawField(area.X + 1, y, $"and {_rollout.Nodes.Count - area.Height + 1} more", area.Width - 2, new Style(theme.Muted));
        }
    }

    private static IEnumerable<string> WrapOutput(RolloutNode node) => node.Lines.SelectMany(line => TextWrapper.Wrap(line, OutputWidth));

    private static FormMessage Describe(Rollout rollout) => rollout.State switch
    {
        Planned => new($"{rollout.Summary}. Run it? (y/n)"),
        Running => new($"{rollout.Summary}. Closing this form stops it after the current batch."),
        _ => new(rollout.Summary, rollout.State == Succeeded),
    };

    private void Send(AppState state, RolloutRequest request) =>
        state.Send(state.WithUser(new RolloutRequest(request) { Id = _rollout.Id }), response => Apply(state, response));

    private void Apply(AppState state, object response)
    {
        if (response is not Rollout rollout)
        {
            Message = new FormMessage(EntryActions.GetError(response), false);
        }
        else if (rollout.State == _rollout.State)
        {
            _rollout = rollout;
            Message = Describe(rollout);
            _responseCount++;
        }
        else if (state.Form == this)
        {
            state.Form = new RolloutProgressForm(rollout);
        }
    }
}
