using System.CommandLine;
using System.Threading.Channels;
using ClusterMonitor.Tui.Connection;
using ClusterMonitor.Tui.Views;

namespace ClusterMonitor.Tui.Commands;

internal static class FrameCommand
{
    private static readonly TimeSpan LoadTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan HistoryLoadTimeout = TimeSpan.FromSeconds(15);

    public static void AddTo(ProgramCommand parent)
    {
        var viewNames = ViewCatalog.Names.ToArray();
        var command = parent.AddCommand("frame", "Print one dashboard frame as plain text");
        var view = new Option<string>("--view")
        {
            HelpName = "NAME",
            Description = $"View to print: {string.Join(", ", viewNames)} [default: {viewNames[0]}]",
            CompletionSources = { viewNames },
        };
        var size = new Option<string>("--size")
        {
            HelpName = "COLUMNSxROWS",
            Description = "Frame size [default: the size of the terminal, or 120x40]",
        };
        var node = new Option<string>("--node") { HelpName = "NODE", Description = "Node to show in the node view [default: first node]" };
        var at = new Option<string>("--at") { HelpName = "TIME", Description = $"Point in time to show, such as {TimeParser.Examples}" };
        command.Add(view, size, node, at);
        command.SetHandler(async run =>
        {
            var name = run.Arguments.GetValue(view) ?? viewNames[0];
            name = ViewCatalog.Entries.FirstOrDefault(entry => entry.Alias == name)?.Name ?? name;
            if (!viewNames.Contains(name))
            {
                throw new UsageError($"invalid --view \"{name}\": must be one of {string.Join(", ", viewNames)}");
            }

            var (width, height) = run.Arguments.GetValue(size) is { } sizeText ? ParseSize(sizeText) : GetDefaultSize(run.Context);
            var atMs = run.Arguments.GetValue(at) is { } time
                ? TimeRangeOptions.ParseTime("--at", time, run.Context.Time).ToUnixTimeMilliseconds()
                : (long?)null;
            var text = await RenderAsync(run, name, new FrameOptions(run.Arguments.GetValue(node), atMs), width, height)
                .ConfigureAwait(false);
            run.Context.Out.Write(text);
            return ExitCodes.Success;
        });
    }

    /// <param name="Node">The node to show, or null for the first node.</param>
    /// <param name="AtMs">The time to show in Unix milliseconds, or null for the current time.</param>
    internal sealed record FrameOptions(string? Node = null, long? AtMs = null)
    {
        public TimeSpan Timeout => AtMs is null ? LoadTimeout : HistoryLoadTimeout;
    }

    /// <summary>Leaves one row of a terminal for the next prompt.</summary>
    private static (int Width, int Height) GetDefaultSize(ProgramContext context)
    {
        if (!context.Terminals.IsOutputTerminal)
        {
            return (120, 40);
        }

        var (columns, rows) = context.GetTerminalSize();
        return (columns, Math.Max(1, rows - 1));
    }

    internal static (int Width, int Height) ParseSize(string text)
    {
        var parts = text.Split('x');
        return parts.Length == 2 && TryParseDimension(parts[0], out var width) && TryParseDimension(parts[1], out var height)
            ? (width, height)
            : throw new UsageError($"invalid --size \"{text}\": must be COLUMNSxROWS such as 120x40, with each value between 1 and 1000");

        static bool TryParseDimension(string part, out int value) =>
            int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out value) && value is >= 1 and <= 1000;
    }

    private static async Task<string> RenderAsync(CommandInvocation run, string viewName, FrameOptions options, int width, int height)
    {
        await using var link = SeedLink.Open(run);
        string? GetEnvironmentVariable(string name) => run.Context.Environment.GetValueOrDefault(name);
        var theme = new Theme(ColorDepth.None, TerminalStatus.IsUtf8(GetEnvironmentVariable) ? GlyphTier.Full : GlyphTier.Ascii);
        var time = run.Context.Time;
        var state = new AppState(new Clock(time), link.Seed.ToString(), theme, ViewCatalog.Default);
        var channel = Channel.CreateUnbounded<Action<AppState>>();
        var settings = new SeedPollerOptions(
            CurrentUser.GetName(GetEnvironmentVariable), ProgramContext.Version, time)
        { Failover = link.Failover };
        Action<Action<AppState>> post = change => channel.Writer.TryWrite(change);
        var router = link.Router;
        var poller = link.System.ActorOf(Props.Create(() => new SeedPoller(router, settings, post)), "dashboard-asker");
        var view = state.Views.Single(v => v.Name == viewName);
        var screen = new Screen(width, height);
        Action draw = () => DashboardRenderer.Draw(screen, state);
        await LoadViewDataAsync(state, view, options, draw, channel.Reader, requests => poller.Tell(requests, ActorRefs.NoSender), time)
            .ConfigureAwait(false);
        if (!state.Fleet.IsLoaded)
        {
            throw link.CreateTimeoutError(link.Seed, options.Timeout, state.ConnectionError);
        }

        return screen.Dump(trimRight: true);
    }

    /// <summary>
    /// Applies responses until the view is fully loaded or the timeout elapses. The view is redrawn after each response, because the view
    /// determines which data to request while drawing.
    /// </summary>
    /// <exception cref="UserError">The data of a past time was not loaded within the timeout.</exception>
    internal static async Task LoadViewDataAsync(
        AppState state,
        IView view,
        FrameOptions options,
        Action draw,
        ChannelReader<Action<AppState>> changes,
        Action<ActiveRequests> sendRequests,
        TimeProvider time)
    {
        using var timeoutSource = new CancellationTokenSource(options.Timeout, time);
        try
        {
            while (true)
            {
                draw();
                // Every view shows the alert count in its header.
                if (state.Fleet.IsLoaded && state.Alerts.IsLoaded && state.View == view && view.IsReady(state))
                {
                    return;
                }

                state.IsFramePending = false;
                sendRequests(new ActiveRequests([.. state.GetRequests()], state.HandledResponseCount));
                var change = await changes.ReadAsync(timeoutSource.Token).ConfigureAwait(false);
                change(state);
                if (state.LiveFleet.IsLoaded)
                {
                    NavigateTo(state, view, options);
                }
            }
        }
        catch (OperationCanceledException e) when (options.AtMs is not null && state.LiveFleet.IsLoaded)
        {
            // A view shows live values until its history arrives.
            throw new UserError($"timed out after {options.Timeout.TotalSeconds}s while loading the history for --at; try again", e);
        }
        catch (OperationCanceledException)
        {
            // On timeout, keep the partial data. The caller checks whether any data was received.
        }
    }

    private static void NavigateTo(AppState state, IView view, FrameOptions options)
    {
        if (options.AtMs is { } at && !state.TimeTravel.IsActive)
        {
            state.SeekTo(at);
        }

        if (options.Node is { } nodeName)
        {
            var row = state.LiveFleet.FindByName(nodeName)
                ?? throw new UserError($"node \"{nodeName}\" not found; run `clustermonitor node list` to list nodes");
            state.Nodes.Select(row.Id);
            state.Node.Open(row.Id);
        }

        if (state.View != view)
        {
            Navigator.Open(state, view);
        }
    }
}
