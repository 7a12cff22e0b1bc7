using System.Reflection;
using System.Text.RegularExpressions;
using ClusterMonitor.Tui.Forms.Config;
using ClusterMonitor.Tui.Views;
using ClusterMonitor.Tui.Views.Processes;
using ClusterMonitor.Tui.Widgets;

namespace ClusterMonitor.Tui.Tests.Views;

/// <summary>Presses every key in every list, accepts any prompt, and verifies that the result mentions no unselected rows.</summary>
public sealed partial class ListKeyTests
{
    private const string ProblemsScene = "nodes-alerts";

    private static readonly Theme Theme = new(ColorDepth.None, GlyphTier.Ascii);

    /// <summary>Digits open tabs, and <c>N</c> creates an entry. Neither has a target.</summary>
    private static readonly char[] Keys =
        [.. Enumerable.Range(' ', 95).Select(code => (char)code).Where(key => !char.IsDigit(key) && key != 'N'), '\n'];

    /// <summary>Returns each list with the keys that highlight its second row, and with those that also mark the first.</summary>
    public static TheoryData<string, string> Selections()
    {
        var state = GoldenTests.CreateState("nodes", Theme);
        TheoryData<string, string> selections = new() { { ProblemsScene, "jj" }, { ProblemsScene, "jjj" }, { ProblemsScene, "j j " } };
        foreach (var view in state.Views.Where(view => view.Keys.FindList(state) is not null))
        {
            selections.Add(view.Name, "j");
            selections.Add(view.Name, " ");
        }

        selections.Add(ProblemsScene, "");
        return selections;
    }

    [Slow]
    [Theory]
    [MemberData(nameof(Selections))]
    public void A_key_affects_only_the_highlighted_or_marked_rows(string scene, string selection)
    {
        var state = Open(scene, selection);
        var list = state.View.Keys.FindList(state)!;
        Assert.Equal(selection.Contains(' ', StringComparison.Ordinal), list.HasMarks);
        Assert.Empty(state.PendingCommands);
        var otherNames = GetOtherNames(list, state);
        Assert.NotEmpty(otherNames);
        var before = Draw(state);
        foreach (var key in Keys)
        {
            var view = state.View;
            SampleViews.Type(state, key.ToString());

            // Moving a route swaps it with its neighbor.
            var movesRoute = scene == "routes" && key is '<' or '>';
            var effects = GetEffects(state, view, movesRoute);
            var affected = GetWords(effects).Intersect(otherNames).ToList();
            Assert.True(affected.Count == 0 || movesRoute, $"'{key}' affects {string.Join(", ", affected)}: {effects}");
            if (effects.Length > 0 || state.View != view || state.Form is not null || Draw(state) != before)
            {
                state = Open(scene, selection);
            }
        }
    }

    private static AppState Open(string scene, string selection)
    {
        var state = GoldenTests.CreateState(scene, Theme);
        state.IsAdmin = true;
        if (scene == ProblemsScene)
        {
            state.Nodes.MarkedIds.Add("id-1");
        }

        Draw(state);
        SampleViews.Type(state, selection);
        Draw(state);
        return state;
    }

    private static string Draw(AppState state)
    {
        var screen = new Screen(80, 24);
        DashboardRenderer.Draw(screen, state);
        return screen.Dump() + (state.View.Keys.FindList(state) as global::Terminal.Gui.Views.TableView)?.Value?.SelectedCell;
    }

    /// <summary>Returns the nodes, alerts and rows that the highlighted and marked rows do not mention.</summary>
    private static HashSet<string> GetOtherNames(IRowList list, AppState state)
    {
        // The row types of some lists are private.
        var rows = GetProperty<IEnumerable<object>>(nameof(RowList<>.Rows));
        var targets = GetProperty<IEnumerable<object>>(nameof(RowList<>.Marked)).Append(GetProperty<object>(nameof(RowList<>.Selected)));
        var allowed = targets.SelectMany(row => GetWords($"{row} {GetName(row)}")).ToHashSet();
        if (ViewCatalog.FindTab(state.View.Name) is null)
        {
            allowed.Add(state.Node.Id!);
        }

        var nodes = state.Fleet.Rows.Where(node => !allowed.Contains(node.Id) && !allowed.IsSupersetOf(GetWords(node.Name)));
        var names = nodes.SelectMany(node => new[] { node.Id, node.Name })
            .Concat(state.Alerts.Alerts.Select(alert => alert.Id))
            .Concat(rows.Select(GetName));
        return [.. names.Except(allowed)];

        T GetProperty<T>(string name) => (T)list.GetType().GetProperty(name, BindingFlags.Public | BindingFlags.Instance)!.GetValue(list)!;
    }

    private static string GetName(object row) => row switch
    {
        FleetRow node => node.Id,
        LoadedEntry entry => entry.Name,
        CheckInfo check => check.Name,
        WorkloadLine workload => workload.Name,
        MuteListEntry mute => mute.Target,
        BoardInfo board => board.Name,
        AllowedAction action => action.Target,
        DiskEntry entry => Path.GetFileName(entry.Path),
        ProcessRow process => $"{process.Process.Pid}",
        _ => "",
    };

    /// <summary>Describes the commands, form and view that result from a key press.</summary>
    private static string GetEffects(AppState state, IView list, bool mayChangeConfig)
    {
        List<object?> effects = [];
        AnswerCommands();
        Assert.DoesNotContain(effects, effect => !mayChangeConfig && effect is PutConfig or DeleteConfig or SetMute or SetMaintenance);
        if (state.Form is { } form)
        {
            effects.AddRange([form.Title, form.Message.Text, .. form.Fields.Where(f => f.Options.Count == 0).Select(f => f.Text)]);
            form.Actions.FirstOrDefault(action => action.ShortcutKeys.Contains('y', StringComparison.Ordinal))?.Run(state);
        }

        AnswerCommands();
        if (state.View != list && state.BackStack.Contains(list))
        {
            effects.AddRange(state.View.GetRequests(state).Select(request => request.Request));
        }

        return string.Join(' ', effects);

        void AnswerCommands()
        {
            while (state.PendingCommands.TryDequeue(out var command))
            {
                effects.Add(command.Request);
                command.OnResponse(command.Request is GetConfig get
                    ? new ConfigItem { Name = get.Name, Source = ConfigItemSource.Store, Revision = "r", Body = "{}" }
                    : new QueryRefused { Text = "refused" });
            }
        }
    }

    private static IEnumerable<string> GetWords(string text) => WordRegex().Matches(text).Select(match => match.Value);

    [GeneratedRegex(@"[\w-]+([./][\w-]+)*")]
    private static partial Regex WordRegex();
}
