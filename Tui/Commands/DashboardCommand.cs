using ClusterMonitor.Hosting.Links;

namespace ClusterMonitor.Tui;

internal static class DashboardCommand
{
    public static void Add(ProgramRunner runner)
    {
        runner.Root.Option(
            "--seed", "monitor.dashboard.seed", "HOST:PORT",
            "The seed to watch [default: 127.0.0.1:4053]", OptionChecks.Address, recursive: true);
        runner.Root.Option(
            "--colors", "monitor.dashboard.colors", "DEPTH",
            "auto, none, 16, 256 or truecolor [default: auto]", OptionChecks.OneOf(Appearance.Depths));
        runner.Root.Option(
            "--glyphs", "monitor.dashboard.glyphs", "TIER",
            "auto, full, basic or ascii [default: auto]", OptionChecks.OneOf(Appearance.Tiers));
        runner.Root.Option(
            "--theme", "monitor.dashboard.theme", "NAME",
            "Colours of what is drawn: auto, dark, light, contrast, colour-blind, or one of your own [default: auto]", OptionChecks.Any);
        runner.Root.Flag("--no-mouse", "monitor.dashboard.mouse", value: false, "Leave the mouse to the terminal");
        runner.Root.OnRun(run => RunAsync(run, JoinedSeed.Address(run.Settings)));
    }

    public static async Task<int> RunAsync(ProgramRun run, HostPort seed)
    {
        var end = await DrawAsync(run, seed, options => options, CancellationToken.None).ConfigureAwait(false);

        // The exit code that shells expect of a program that a signal ended.
        return end == ExitReason.Ended ? 143 : ExitCodes.Done;
    }

    /// <summary>Draws it until the person quits, the terminal goes away, or the token is cancelled.</summary>
    /// <exception cref="UserError">There is no terminal to draw on, or the seed can't be reached.</exception>
    public static async Task<ExitReason> DrawAsync(
        ProgramRun run, HostPort seed, Func<DashboardOptions, DashboardOptions> change, CancellationToken cancel)
    {
        string? Variable(string name) => run.Context.Environment.GetValueOrDefault(name);
        if (!run.Context.Terminals.CanDraw)
        {
            throw new UserError("the dashboard needs a terminal; in a script use Tui status, Tui events, Tui history or Tui frame");
        }

        if (Variable("TERM") is null or "" or "dumb")
        {
            throw new UserError(
                $"the dashboard can't be drawn on a terminal of type \"{Variable("TERM")}\"; set TERM to what it is, or use Tui status");
        }

        var certificate = OperatorVerb.Certificate(run);
        var used = SeedLink.CheckCertificate(run, certificate); // before the terminal shows anything else
        var connecting = Task.Run(() => SeedLink.OpenAny(run, seed, certificate), CancellationToken.None);
        var options = Options(run, seed) with { MayOperate = IsOperators(used) };
        return await Dashboard.RunAsync(connecting, change(options), cancel).ConfigureAwait(false);
    }

    private static bool IsOperators(CertificateFiles files)
    {
        using var certificate = LocalCertificateFile.TryRead(files);
        return certificate is null || CertificateNames.Role(certificate) == PeerRoles.Operator;
    }

    public static DashboardOptions Options(ProgramRun run, HostPort seed)
    {
        var themes = ThemeCatalog.Read(run.Settings, run.Context.Environment.GetValueOrDefault);
        return new()
        {
            Themes = themes,
            Theme = run.Settings.Word("monitor.dashboard.theme", [.. themes.Names]),
            Preferences = run.Settings.Flag("monitor.dashboard.remember")
                ? PreferencesFile.For(run.Context.Environment.GetValueOrDefault)
                : null,
            SeedAddress = seed.ToString(),
            Who = CurrentUser.Name(run.Context.Environment.GetValueOrDefault),
            Version = ProgramContext.Version,
            Time = run.Context.Time,
            Environment = run.Context.Environment.GetValueOrDefault,
            Depth = Appearance.Depth(run.Settings),
            Tier = Appearance.Tier(run.Settings),
            Mouse = run.Settings.Flag("monitor.dashboard.mouse"),
            MaySuspend = TerminalSignals.HasJobControl,
        };
    }
}

internal static class Appearance
{
    public static readonly string[] Depths = ["auto", "none", "16", "256", "truecolor"];
    public static readonly string[] Tiers = ["auto", "full", "basic", "ascii"];

    /// <summary>Null: from the terminal.</summary>
    public static ColourDepth? Depth(MonitorSettings settings) => settings.Word("monitor.dashboard.colors", Depths) switch
    {
        "none" => ColourDepth.None,
        "16" => ColourDepth.Ansi16,
        "256" => ColourDepth.Xterm256,
        "truecolor" => ColourDepth.TrueColour,
        _ => null,
    };

    /// <summary>Null: from the terminal.</summary>
    public static GlyphTier? Tier(MonitorSettings settings) => settings.Word("monitor.dashboard.glyphs", Tiers) switch
    {
        "full" => GlyphTier.Full,
        "basic" => GlyphTier.Basic,
        "ascii" => GlyphTier.Ascii,
        _ => null,
    };
}
