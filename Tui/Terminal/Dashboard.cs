using ClusterMonitor.Tui.Connection;
using ClusterMonitor.Tui.Views;

namespace ClusterMonitor.Tui.Terminal;

internal sealed record DashboardOptions
{
    /// <summary>The seed address shown to the user, as HOST:PORT.</summary>
    public required string SeedAddress { get; init; }

    /// <inheritdoc cref="AppState.StartHints"/>
    public string[] StartHints { get; init; } = [];

    /// <summary>The user's identity, as user@host.</summary>
    public required string User { get; init; }

    public bool IsOperator { get; init; } = true;
    public required string Version { get; init; }
    public required TimeProvider Time { get; init; }
    public required Func<string, string?> GetEnvironmentVariable { get; init; }

    /// <summary>The color depth, or null to detect it from the environment.</summary>
    public ColorDepth? ColorDepthOverride { get; init; }

    /// <summary>The glyph tier, or null to detect it from the environment.</summary>
    public GlyphTier? GlyphTierOverride { get; init; }

    public ThemeCatalog Themes { get; init; } = ThemeCatalog.Default;

    public string Theme { get; init; } = ThemeCatalog.Auto;

    /// <summary>The file that stores user preferences, or null if preferences are not saved.</summary>
    public PreferencesFile? Preferences { get; init; }

    /// <summary>Enables wheel and click input. While enabled, selecting text in the terminal requires Shift.</summary>
    public bool EnableMouse { get; init; } = true;

    /// <summary>Allows Ctrl-Z to suspend the process. Disabled in the seed process, where suspending would stop monitoring.</summary>
    public bool AllowSuspend { get; init; } = true;

    /// <summary>Determines whether quitting requires confirmation. If null, the dashboard quits immediately.</summary>
    public Func<QuitDecision>? ConfirmQuit { get; init; }

    /// <summary>
    /// Gets a callback that returns the link for creating the first admin, or an empty string. Set only in the embedded dashboard.
    /// </summary>
    public Func<string>? GetFirstAdminLink { get; init; }
}

internal static class Dashboard
{
    /// <summary>
    /// Runs the dashboard until the user quits, the terminal disconnects or the token is canceled, and then restores the terminal.
    /// </summary>
    /// <param name="linkTask">
    /// The pending connection to the seed, which is disposed on exit. Connecting and initializing the terminal take a similar amount of
    /// time, so they run concurrently.
    /// </param>
    /// <exception cref="Hosting.UserError">The seed cannot be reached.</exception>
    public static async Task<ExitReason> RunAsync(Task<SeedLink> linkTask, DashboardOptions options, CancellationToken cancellationToken)
    {
        var theme = Theme.Detect(options.GetEnvironmentVariable, options.ColorDepthOverride, options.GlyphTierOverride);
        var state = new AppState(
            new Clock(options.Time) { ShowTimeZone = CurrentUser.MayBeRemote(options.GetEnvironmentVariable) },
            options.SeedAddress,
            theme,
            ViewCatalog.Default,
            options.ConfirmQuit)
        {
            User = options.User,
            IsOperator = options.IsOperator,
            Themes = options.Themes,
            ConfiguredThemeName = options.Theme,
            GetFirstAdminLink = options.GetFirstAdminLink,
            StartHints = options.StartHints,
        };
        state.UpdateTheme();
        if (options.Preferences?.Read(out var error) is { } preferences)
        {
            state.RestorePreferences(preferences);
            state.Notice = (error, false);
        }

        var writer = new AnsiWriter(theme.Depth, TerminalStatus.IsUtf8(options.GetEnvironmentVariable));
        using IDashboardTerminal terminal = OperatingSystem.IsWindows()
            ? new WindowsTerminal(writer, theme, options)
            : new UnixTerminal(writer, options);
        using var registration = cancellationToken.Register(() => terminal.RequestExit(ExitReason.Terminated));
        var pollerChannel = new SeedPollerChannel();
        var callbacks = new WindowCallbacks(
            pollerChannel.Tell, () => terminal.RequestExit(ExitReason.Quit), terminal.RequestRedraw, terminal.RequestSuspend)
        {
            Wake = terminal.Wake,
            CopyToClipboard = terminal.CopyToClipboard,
            SavePreferences = current => options.Preferences?.Save(current) ?? "",
        };
        using var window = new DashboardWindow(state, callbacks);
        var connectTask = ConnectAsync();
        try
        {
            var exitReason = await Task.Factory.StartNew(
                () =>
                {
                    Thread.CurrentThread.Name = "screen"; // Identifies the thread in profilers.
                    return terminal.Run(window);
                },
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default).ConfigureAwait(false);
            await connectTask.ConfigureAwait(false);
            return exitReason;
        }
        finally
        {
            if (options.Preferences is { } file)
            {
                await file.FlushAsync().ConfigureAwait(false);
                file.Save(state.GetPreferences());
                await file.FlushAsync().ConfigureAwait(false);
            }

            if (linkTask.IsCompletedSuccessfully)
            {
                await linkTask.Result.DisposeAsync().ConfigureAwait(false);
            }
        }

        async Task ConnectAsync()
        {
            try
            {
                var link = await linkTask.ConfigureAwait(false);
                var pollerOptions = new SeedPollerOptions(options.User, options.Version, options.Time) { Failover = link.Failover };
                var poller = link.System.ActorOf(
                    Props.Create(() => new SeedPoller(link.Router, pollerOptions, window.Post)), "dashboard-asker");
                link.System.ActorOf(Props.Create(() => new ConnectionErrorTracker(poller)), "dashboard-link");
                pollerChannel.Attach(poller);
            }
            catch
            {
                terminal.RequestExit(ExitReason.Terminated);
                throw;
            }
        }
    }
}
