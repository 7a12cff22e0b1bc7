using ClusterMonitor.Hosting.Enrollment;
using ClusterMonitor.Hosting.Links;
using ClusterMonitor.Tui.Terminal;

namespace ClusterMonitor.Tui.Commands;

internal static class DashboardCommand
{
    public static void ConfigureRoot(ProgramCommand command)
    {
        command.AddOption(
            "--seed", SeedLocator.AddressKey, "HOST:PORT",
            "Seed to connect to [default: the login, or the local seed]", OptionValidators.ValidateAddress);
        ConfigureDashboard(command);
    }

    public static void ConfigureDashboard(ProgramCommand command)
    {
        command.AddChoiceOption(
            "--colors", "monitor.dashboard.colors", "DEPTH",
            "Color depth: auto, none, 16, 256 or truecolor [default: auto]", AppearanceSettings.ColorDepths);
        command.AddChoiceOption(
            "--glyphs", "monitor.dashboard.glyphs", "TIER",
            "Glyph set: auto, full, basic or ascii [default: auto]", AppearanceSettings.GlyphTiers);
        command.AddOption(
            "--theme", "monitor.dashboard.theme", "NAME",
            "Color theme: auto, dark, light, contrast, color-blind or a custom theme [default: auto]", OptionValidators.ValidateNotEmpty);
        command.AddFlag("--no-mouse", "monitor.dashboard.mouse", value: false, "Disable mouse input");
        command.SetHandler(run => RunAsync(run, SeedAddressResolver.ResolveAddress(run)));
    }

    public static async Task<int> RunAsync(CommandInvocation run, HostPort seed)
    {
        var exitReason = await RunDashboardAsync(run, seed, options => options, CancellationToken.None).ConfigureAwait(false);

        // Shells expect exit code 143 (128 + SIGTERM) from a process terminated by a signal.
        return exitReason == ExitReason.Terminated ? 143 : ExitCodes.Success;
    }

    /// <summary>Runs the dashboard until the user quits, the terminal closes or the token is canceled.</summary>
    /// <exception cref="UserError">No suitable terminal is available, or the seed is unreachable.</exception>
    public static async Task<ExitReason> RunDashboardAsync(
        CommandInvocation run, HostPort seed, Func<DashboardOptions, DashboardOptions> configure, CancellationToken cancellationToken)
    {
        string? GetEnvironmentVariable(string name) => run.Context.Environment.GetValueOrDefault(name);
        SeedLink.EnsureSeedFound(run);
        if (!run.Context.Terminals.IsInteractive)
        {
            throw new UserError(
                "the dashboard requires a terminal; in scripts, use `clustermonitor node list`, `clustermonitor event list`, "
                    + "`clustermonitor metric history` or `clustermonitor dashboard frame`; over SSH, use `ssh -t`");
        }

        if (GetEnvironmentVariable("TERM") is null or "" or "dumb")
        {
            throw new UserError(
                $"unsupported terminal type \"{GetEnvironmentVariable("TERM")}\"; set TERM to a value such as xterm-256color, "
                    + "or use `clustermonitor node list`");
        }

        var certificate = SeedLink.TryGetOperatorCertificate(run);
        // Check the certificate first so that errors are reported before the dashboard is drawn.
        var certificateFiles = SeedLink.GetReadableCertificate(run, certificate);
        var connectTask = Task.Run(() => SeedLink.OpenWithFailover(run, seed, certificate), CancellationToken.None);
        var options = CreateOptions(run, seed) with
        {
            IsOperator = IsOperatorCertificate(certificateFiles),
            StartHints = StoppedSeedHints.Create(run, seed),
        };
        return await Dashboard.RunAsync(connectTask, configure(options), cancellationToken).ConfigureAwait(false);
    }

    private static bool IsOperatorCertificate(CertificateFiles files)
    {
        using var certificate = LocalCertificateFile.TryRead(files);
        return certificate is null || CertificateNames.GetRole(certificate) is PeerRoles.Operator or PeerRoles.Admin;
    }

    public static DashboardOptions CreateOptions(CommandInvocation run, HostPort seed)
    {
        var themes = ThemeCatalog.Read(run.Settings);
        return new()
        {
            Themes = themes,
            Theme = themes.GetConfiguredName(run.Settings),
            Preferences = run.Settings.GetBoolean("monitor.dashboard.remember")
                ? PreferencesFile.Locate(run.Context.Environment.GetValueOrDefault)
                : null,
            SeedAddress = seed.ToString(),
            User = CurrentUser.GetName(run.Context.Environment.GetValueOrDefault),
            Version = ProgramContext.Version,
            Time = run.Context.Time,
            GetEnvironmentVariable = run.Context.Environment.GetValueOrDefault,
            ColorDepthOverride = AppearanceSettings.GetColorDepth(run.Settings),
            GlyphTierOverride = AppearanceSettings.GetGlyphTier(run.Settings),
            EnableMouse = run.Settings.GetBoolean("monitor.dashboard.mouse"),
            AllowSuspend = TerminalSignalHandler.HasJobControl,
        };
    }
}

internal static class AppearanceSettings
{
    public static readonly string[] ColorDepths = ["auto", "none", "16", "256", "truecolor"];
    public static readonly string[] GlyphTiers = ["auto", "full", "basic", "ascii"];

    /// <summary>Returns the configured color depth, or null to detect it from the terminal.</summary>
    public static ColorDepth? GetColorDepth(MonitorSettings settings) => settings.GetChoice("monitor.dashboard.colors", ColorDepths) switch
    {
        "none" => ColorDepth.None,
        "16" => ColorDepth.Ansi16,
        "256" => ColorDepth.Xterm256,
        "truecolor" => ColorDepth.TrueColor,
        _ => null,
    };

    /// <summary>Returns the configured glyph tier, or null to detect it from the terminal.</summary>
    public static GlyphTier? GetGlyphTier(MonitorSettings settings) => settings.GetChoice("monitor.dashboard.glyphs", GlyphTiers) switch
    {
        "full" => GlyphTier.Full,
        "basic" => GlyphTier.Basic,
        "ascii" => GlyphTier.Ascii,
        _ => null,
    };
}
