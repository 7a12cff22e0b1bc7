using System.CommandLine;
using System.Threading.Channels;

namespace ClusterMonitor.Tui;

internal static class FrameCommand
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    public static void Add(ProgramRunner runner)
    {
        var names = ViewCatalog.Names.ToArray();
        var verb = runner.Root.Verb("frame", "Prints one frame of the dashboard as plain text");
        var view = new Option<string>("--view") { HelpName = "NAME", Description = $"{string.Join(", ", names)} [default: {names[0]}]" };
        var size = new Option<string>("--size") { HelpName = "COLUMNSxROWS", Description = "[default: 120x40]" };
        var node = new Option<string>("--node") { HelpName = "NODE", Description = "The node of the view \"node\" [default: the first]" };
        var at = new Option<string>("--at") { HelpName = "TIME", Description = $"Show the past: {TimeParser.Hint}" };
        verb.Add(view, size, node, at);
        verb.OnRun(async run =>
        {
            var name = run.Arguments.GetValue(view) ?? names[0];
            if (!names.Contains(name))
            {
                throw new UsageError($"--view is \"{name}\"; it must be one of {string.Join(", ", names)}");
            }

            var (width, height) = ReadSize(run.Arguments.GetValue(size) ?? "120x40");
            var then = run.Arguments.GetValue(at) is { } time
                ? TimeSpanOptions.Moment("--at", time, run.Context.Time).ToUnixTimeMilliseconds()
                : (long?)null;
            var text = await RenderAsync(run, name, new Wish(run.Arguments.GetValue(node), then), width, height).ConfigureAwait(false);
            run.Context.Out.Write(text);
            return ExitCodes.Done;
        });
    }

    /// <param name="Node">Null: the first.</param>
    /// <param name="AtMs">Null: now.</param>
    internal sealed record Wish(string? Node = null, long? AtMs = null);

    internal static (int Width, int Height) ReadSize(string text)
    {
        var parts = text.Split('x');
        return parts.Length == 2 && Side(parts[0], out var width) && Side(parts[1], out var height)
            ? (width, height)
            : throw new UsageError($"--size is \"{text}\"; it must be COLUMNSxROWS such as 120x40, each from 1 to 1000");

        static bool Side(string part, out int value) =>
            int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out value) && value is >= 1 and <= 1000;
    }

    private static async Task<string> RenderAsync(ProgramRun run, string viewName, Wish wish, int width, int height)
    {
        await using var link = SeedLink.Open(run);
        string? Variable(string name) => run.Context.Environment.GetValueOrDefault(name);
        var theme = new Theme(ColourDepth.None, Theme.IsUtf8(Variable) ? GlyphTier.Full : GlyphTier.Ascii);
        var time = run.Context.Time;
        var state = new AppState(new Clock(time), link.Seed.ToString(), theme, ViewCatalog.Pages);
        var channel = Channel.CreateUnbounded<Action<AppState>>();
        var settings = new SeedPollerOptions(CurrentUser.Name(Variable), ProgramContext.Version, time) { Doors = link.Doors };
        Action<Action<AppState>> post = change => channel.Writer.TryWrite(change);
        var door = link.Door;
        var asker = link.System.ActorOf(Props.Create(() => new SeedPoller(door, settings, post)), "dashboard-asker");
        var view = state.Views.Single(v => v.Name == viewName);
        var screen = new Screen(width, height);
        Action draw = () => Page.Draw(screen, state);
        await FillAsync(state, view, wish, draw, channel.Reader, wanted => asker.Tell(wanted, ActorRefs.NoSender), time)
            .ConfigureAwait(false);
        if (!state.Fleet.IsKnown)
        {
            var why = state.ConnectionProblem.Length > 0 ? $": {state.ConnectionProblem}" : "";
            throw new UserError(
                $"no answer from seed {link.Seed} in {Patience.TotalSeconds:0} s{why}; is it running there? Start it with Seed, or say "
                    + "where it is with --seed HOST:PORT");
        }

        return screen.Dump(trimRight: true);
    }

    /// <summary>
    /// Takes answers until the view has everything, or patience ends. A view knows its questions only after it has been drawn.
    /// </summary>
    internal static async Task FillAsync(
        AppState state, IView view, Wish wish, Action draw, ChannelReader<Action<AppState>> changes, Action<ActiveRequests> ask, TimeProvider time)
    {
        using var patience = new CancellationTokenSource(Patience, time);
        try
        {
            while (true)
            {
                draw();
                // Every page counts alerts in its first line.
                if (state.Fleet.IsKnown && state.Alerts.IsKnown && state.View == view && view.IsReady(state))
                {
                    return;
                }

                state.FrameOwed = false;
                ask(new ActiveRequests([.. state.Questions()], state.Handled));
                var change = await changes.ReadAsync(patience.Token).ConfigureAwait(false);
                change(state);
                if (state.Live.IsKnown)
                {
                    Open(state, view, wish);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // It shows what is there; the caller looks whether anything is.
        }
    }

    private static void Open(AppState state, IView view, Wish wish)
    {
        if (wish.AtMs is { } at && !state.Past.Active)
        {
            state.TravelTo(at);
        }

        if (wish.Node is { } nodeName)
        {
            var row = state.Live.FindByName(nodeName) ?? throw new UserError($"the seed knows no node {nodeName}; Tui status lists them");
            state.Nodes.Select(row.Id);
            state.Node.Open(row.Id);
        }

        if (state.View != view)
        {
            state.Show(view);
        }
    }
}
