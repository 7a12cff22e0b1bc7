namespace ClusterMonitor.Tui;

internal sealed record DashboardOptions
{
    /// <summary>The seed as the person knows it: HOST:PORT.</summary>
    public required string SeedAddress { get; init; }

    /// <summary>user@host.</summary>
    public required string Who { get; init; }

    public bool MayOperate { get; init; } = true;
    public required string Version { get; init; }
    public required TimeProvider Time { get; init; }
    public required Func<string, string?> Environment { get; init; }

    /// <summary>Null: from the environment.</summary>
    public ColourDepth? Depth { get; init; }

    /// <summary>Null: from the environment.</summary>
    public GlyphTier? Tier { get; init; }

    public ThemeCatalog Themes { get; init; } = ThemeCatalog.Default;

    public string Theme { get; init; } = ThemeCatalog.Auto;

    /// <summary>File for a person's choices; null: they are not stored.</summary>
    public PreferencesFile? Preferences { get; init; }

    /// <summary>Wheel and clicks; the terminal's own selection then needs Shift.</summary>
    public bool Mouse { get; init; } = true;

    /// <summary>Ctrl-Z stops the process. Not in the seed, which would stop watching.</summary>
    public bool MaySuspend { get; init; } = true;

    /// <summary>Asked when the person wants to quit; null: at once.</summary>
    public Func<QuitDecision>? AskBeforeQuit { get; init; }
}

internal static class Dashboard
{
    /// <summary>
    /// Draws until the person quits, the terminal goes away, or the token is cancelled; then restores the terminal.
    /// </summary>
    /// <param name="connecting">The link to the seed; it is closed at the end. Its actors and the terminal take equally long to start, so
    /// both start at the same time.</param>
    /// <exception cref="Hosting.UserError">The seed can't be reached.</exception>
    public static async Task<ExitReason> RunAsync(Task<SeedLink> connecting, DashboardOptions options, CancellationToken cancel)
    {
        var theme = Theme.Detect(options.Environment, options.Depth, options.Tier);
        theme = new Theme(theme.Depth, theme.Tier, options.Themes.Find(options.Theme));
        var state = new AppState(
            new Clock(options.Time) { NamesZone = CurrentUser.IsElsewhere(options.Environment) },
            options.SeedAddress,
            theme,
            ViewCatalog.Pages,
            options.AskBeforeQuit)
        { Who = options.Who, MayOperate = options.MayOperate, Themes = options.Themes };
        if (options.Preferences?.Read(out var problem) is { } preferences)
        {
            state.Recall(preferences);
            state.Notice = (problem, false);
        }

        using var port = new TerminalPort();
        using var guard = new TerminalGuard();
        var loop = new TerminalLoop(port, new AnsiWriter(theme.Depth, Theme.IsUtf8(options.Environment)), options);
        using var signals = new TerminalSignals(loop, port, options.MaySuspend);
        using var cancelled = cancel.Register(() =>
        {
            port.Abandon(); // it may be blocked
            loop.End(ExitReason.Ended);
        });
        var toAsker = new SeedPollerChannel();
        var links = new WindowCallbacks(toAsker.Tell, () => loop.End(ExitReason.Quit), loop.Redraw, loop.Stop)
        {
            Wake = port.Wake,
            Copy = text => port.Write(TerminalModes.Copy(text)),
            Remember = chosen => options.Preferences?.Keep(chosen) ?? "",
        };
        using var window = new DashboardWindow(state, links);
        var connected = ConnectAsync();
        UnhandledExceptionEventHandler restore = (_, _) => guard.Restore(); // before the exception is printed
        AppDomain.CurrentDomain.UnhandledException += restore;
        try
        {
            // Starting a shell takes longer than drawing the first frame, so it runs in parallel.
            _ = Task.Run(() => guard.Start(port.Attributes), CancellationToken.None);
            var end = await Task.Factory.StartNew(
                () =>
                {
                    Thread.CurrentThread.Name = "screen"; // for who looks at what it costs
                    return loop.Run(window, options.MaySuspend ? signals.Suspend : null);
                },
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default).ConfigureAwait(false);
            await connected.ConfigureAwait(false);
            return end;
        }
        finally
        {
            AppDomain.CurrentDomain.UnhandledException -= restore;
            if (options.Preferences is { } file)
            {
                await file.Flush().ConfigureAwait(false);
                file.Keep(state.Preferences());
                await file.Flush().ConfigureAwait(false);
            }

            if (connecting.IsCompletedSuccessfully)
            {
                await connecting.Result.DisposeAsync().ConfigureAwait(false);
            }
        }

        async Task ConnectAsync()
        {
            try
            {
                var link = await connecting.ConfigureAwait(false);
                var settings = new SeedPollerOptions(options.Who, options.Version, options.Time) { Doors = link.Doors };
                var asker = link.System.ActorOf(Props.Create(() => new SeedPoller(link.Door, settings, window.Post)), "dashboard-asker");
                link.System.ActorOf(Props.Create(() => new ConnectionErrorTracker(asker)), "dashboard-link");
                toAsker.Meet(asker);
            }
            catch
            {
                loop.End(ExitReason.Ended);
                throw;
            }
        }
    }
}
