using ClusterMonitor.Tui.Fleet;
using ClusterMonitor.Tui.Tests.Rendering;
using ClusterMonitor.Tui.Views;
using ClusterMonitor.Tui.Views.Actions;
using ClusterMonitor.Tui.Views.Alerts;
using ClusterMonitor.Tui.Views.Checks;
using ClusterMonitor.Tui.Views.Events;
using ClusterMonitor.Tui.Views.Help;
using ClusterMonitor.Tui.Views.Map;
using ClusterMonitor.Tui.Views.Top;
using ClusterMonitor.Tui.Views.Workloads;

namespace ClusterMonitor.Tui.Tests.Views;

/// <summary>
/// Compares every view with three golden files. Run <c>UPDATE_GOLDEN=1 dotnet test tests/Tui.Tests</c> to regenerate the files.
/// Set <c>SCREENSHOTS=DIR</c> to also write colored ANSI screenshots that can be viewed with <c>cat</c>.
/// </summary>
public sealed class GoldenTests
{
    private static readonly (string Name, Action<AppState>[] Steps)[] Scenes =
    [
        ("nodes", [s => SampleFleet.LoadNodeData(s, 11)]),
        ("nodes-filtered", [s => s.Nodes.FilterText = "gpu !state:up"]),

        // Uses the default preferences of a first-time user.
        ("nodes-few", [s => s.RestorePreferences(new Preferences()), s => SampleFleet.LoadNodeData(s, 0)]),
        ("map", [Show<MapView>, s => SampleFleet.LoadNodeData(s, 11)]),
        ("map-thousand", [Show<MapView>]),
        ("map-groups", [Show<MapView>, Type("g")]),
        ("nodes-connecting", []),
        ("nodes-empty", []),
        ("nodes-stale", [s => s.OnDisconnected(new("connection refused"))]),
        ("nodes-past", [s => SampleFleet.TravelToPast(s, 26)]),
        ("nodes-past-unknown",
        [
            s => s.SeekTo(SampleFleet.Now.AddDays(-3).ToUnixTimeMilliseconds()),
            s => s.Apply(SampleFleet.CreateFleetAt(s.TimeTravel.SelectedTimeMs!.Value, 0)),
        ]),
        ("nodes-past-disconnected",
        [
            s => SampleFleet.TravelToPast(s, 26),
            s => s.SeekBy(-60_000),
            s => s.TimeTravel.SetError(s.TimeTravel.SelectedTimeMs!.Value, "no response from the seed"),
            s => s.OnDisconnected(new("connection refused")),
        ]),
        ("nodes-time", [Type("t20.15\n")]),
        ("node", [s => SampleFleet.OpenNode(s, 2)]),
        ("node-past", [s => SampleFleet.TravelToPast(s, 26, open: 2)]),
        ("node-hardware", [SampleHardware.Open]),
        ("node-30d", [s => s.OpenNode("id-2"), s => s.Node.Zoom(100), s => SampleFleet.LoadNodeData(s, 2)]),
        ("node-down", [s => SampleFleet.OpenNode(s, 5)]),
        ("node-evidence", [s => SampleFleet.OpenNode(s, 7), Type("e")]),
        ("top", [s => SampleFleet.OpenTopView(s, 26)]),
        ("top-loading", [Show<TopView>]),
        ("events", [Show<EventsView>, s => s.Events.Append(SampleFleet.CreateEvents())]),
        ("nodes-alerts", [SampleStatus.ApplyProblems]),
        ("nodes-worst-first", [s => s.Nodes.SortBy(NodeColumn.State, descending: false), SampleStatus.ApplyProblems]),
        ("map-alerts", [SampleStatus.ApplyProblems, Show<MapView>]),
        ("node-maintenance", [SampleStatus.ApplyProblems, s => SampleFleet.OpenNode(s, 0)]),
        ("node-alerts", [ApplySampleAlerts, s => SampleFleet.OpenNode(s, 2)]),
        ("alerts", [ApplySampleAlerts, Show<AlertsView>]),
        ("text", [ApplySampleAlerts, s => SampleFleet.OpenNode(s, 2), Type("i")]),
        ("alerts-history",
            [
                ApplySampleAlerts,
                s => s.Alerts.ApplyHistory(SampleAlerts.CreateHistory()),
                Show<AlertsView>,
                s => InputDispatcher.OnKey(s, Key.CursorLeft),
            ]),
        ("alerts-none", [s => s.Alerts.Apply(new AlertsFrame { SeedIncarnation = 77, Version = 1, Full = true }), Show<AlertsView>]),
        ("checks", [Show<ChecksView>, SampleViews.LoadChecks]),
        ("rules", [ApplySampleAlerts, Type("9"), SampleConfig.LoadRules]),
        ("receivers", [Type(":receivers\n"), SampleSettings.Load]),
        ("targets", [Type(":targets\n"), SampleSettings.Load]),
        ("routes", [Type(":routes\n"), SampleSettings.Load]),
        ("maintenance", [Type(":maintenance\n"), SampleSettings.Load]),
        ("users", [Type(":users\n"), SampleSettings.Load]),
        ("muted", [Type(":muted\n"), SampleSettings.Load]),
        ("retired", [Type(":retired\n"), SampleSettings.Load]),
        ("seeds", [Type(":seeds\n"), SampleSettings.Load]),
        ("boards", [Type("6"), SampleBoard.Load]),
        ("board", [Type(":board web\n"), SampleBoard.Load]),
        ("walls", [Type("6:wall-links\n"), SampleSettings.Load]),
        ("mesh", [Show<MeshView>, SampleViews.LoadMesh]),
        ("help", [Show<HelpView>]),
        ("help-search", [Type("?mute")]),
        ("command", [Type(":mut")]),
        ("nodes-columns", [Type(":columns\n")]),
        ("explorer", [Type("   v:explorer nginx.requests\noo"), SampleBoard.LoadExplorer]),
        ("applications", [Type("P"), SampleViews.LoadApplications]),
        ("containers", [Type("d"), SampleViews.LoadContainers]),
        ("units", [Type("U"), SampleViews.LoadContainers]),
        ("jobs", [Show<JobsView>, SampleViews.LoadJobs]),
        ("kubernetes", [Show<KubernetesView>, SampleViews.LoadKubernetes]),
        ("logs", [Type("8/refused\n"), SampleViews.LoadLogs]),
        ("changes", [Type("W"), SampleChanges.Load]),
        ("disk", [Type("F"), SampleChanges.LoadDiskUsage]),
        ("actions", [Show<ActionsView>, SampleActions.LoadActionList]),
        ("output", [SampleActions.OpenLog]),
        ("processes", [Type("p"), SampleViews.LoadProcesses, Type(":tree\n")]),
    ];

    public static TheoryData<string> SceneNames() => [.. Scenes.Select(s => s.Name)];

    [Theory]
    [MemberData(nameof(SceneNames))]
    public void Standard_layout_and_colors_match_the_golden_file(string scene)
    {
        var screen = Draw(scene, 80, 24, new Theme(ColorDepth.Ansi16, GlyphTier.Full));
        SaveScreenshots(scene, 80, 24);
        AssertGolden($"{scene}.80x24.color.txt", screen.Dump(trimRight: true) + "\n" + StyleMap.Render(screen));
    }

    [Theory]
    [MemberData(nameof(SceneNames))]
    public void Wide_layout_matches_the_golden_file(string scene)
    {
        var screen = Draw(scene, 160, 45, new Theme(ColorDepth.None, GlyphTier.Full));
        SaveScreenshots(scene, 160, 45);
        AssertGolden($"{scene}.160x45.full.txt", screen.Dump(trimRight: true));
    }

    [Theory]
    [MemberData(nameof(SceneNames))]
    public void Narrow_ASCII_layout_matches_the_golden_file(string scene)
    {
        var screen = Draw(scene, 40, 10, new Theme(ColorDepth.None, GlyphTier.Ascii));
        AssertGolden($"{scene}.40x10.ascii.txt", screen.Dump(trimRight: true));
    }

    [Slow]
    [Theory]
    [MemberData(nameof(SceneNames))]
    public void No_line_overflows_at_any_common_size_or_glyph_tier(string scene)
    {
        foreach (var (width, height) in new[] { (200, 60), (120, 40), (80, 24), (40, 10) })
        {
            foreach (var tier in Enum.GetValues<GlyphTier>())
            {
                var text = Draw(scene, width, height, new Theme(ColorDepth.None, tier)).Dump();
                Assert.Equal(Enumerable.Repeat(width, height), text.Split('\n')[..^1].Select(line => DisplayWidth.GetTextWidth(line)));
                if (tier == GlyphTier.Ascii)
                {
                    AssertAsciiExceptNames(text);
                }
            }
        }
    }

    [Slow]
    [Theory]
    [InlineData(0, 0)]
    [InlineData(1, 1)]
    [InlineData(10, 5)]
    [InlineData(20, 6)]
    [InlineData(33, 7)]
    [InlineData(500, 4)]
    [InlineData(21, 200)]
    public void Every_view_renders_at_extreme_screen_sizes(int width, int height)
    {
        foreach (var (scene, _) in Scenes)
        {
            foreach (var tier in Enum.GetValues<GlyphTier>())
            {
                var screen = Draw(scene, width, height, new Theme(ColorDepth.TrueColor, tier));
                Assert.Equal(height, screen.Dump().Split('\n').Length - 1);
            }
        }
    }

    private static void Show<T>(AppState state)
        where T : IView => Navigator.Open(state, state.Views.OfType<T>().Single());

    private static void ApplySampleAlerts(AppState state) => state.Alerts.Apply(SampleAlerts.CreateFrame());

    private static Action<AppState> Type(string keys) => state => SampleViews.Type(state, keys);

    internal static AppState CreateState(string scene, Theme theme)
    {
        var time = new ManualTimeProvider(SampleFleet.Now);
        var state = scene switch
        {
            "nodes-connecting" => new AppState(new Clock(time), "10.0.0.5:4053", theme, ViewCatalog.Default),
            "nodes-few" => SampleFleet.CreateState(theme, time, nodes: 4),
            "map-thousand" => SampleFleet.CreateState(theme, time, nodes: 1000),
            "nodes-empty" => SampleFleet.CreateState(theme, time, nodes: 0),
            _ => SampleFleet.CreateState(theme, time),
        };
        foreach (var step in Scenes.Single(s => s.Name == scene).Steps)
        {
            step(state);
        }

        state.Nodes.Refresh(state.Fleet);
        time.Advance(scene == "nodes-stale" ? TimeSpan.FromSeconds(95) : TimeSpan.Zero);
        return state;
    }

    private static Screen Draw(string scene, int width, int height, Theme theme)
    {
        var screen = new Screen(width, height);
        DashboardRenderer.Draw(screen, CreateState(scene, theme));
        return screen;
    }

    private static void AssertGolden(string fileName, string actual)
    {
        var path = Path.Combine(GetGoldenDirectory(), fileName);
        if (Environment.GetEnvironmentVariable("UPDATE_GOLDEN") is { Length: > 0 })
        {
            File.WriteAllText(path, actual);
        }

        Assert.True(File.Exists(path), $"{path} is missing; set UPDATE_GOLDEN=1 to create it");
        Assert.Equal(File.ReadAllText(path), actual);
    }

    /// <summary>Node names may contain any character, so only the glyphs drawn by the dashboard are checked.</summary>
    private static void AssertAsciiExceptNames(string text)
    {
        foreach (var glyph in "╭─│━●▲▼↑→…·■")
        {
            Assert.DoesNotContain(glyph, text);
        }
    }

    private static void SaveScreenshots(string scene, int width, int height)
    {
        if (Environment.GetEnvironmentVariable("SCREENSHOTS") is not { Length: > 0 } folder)
        {
            return;
        }

        Directory.CreateDirectory(folder);
        foreach (var depth in new[] { ColorDepth.TrueColor, ColorDepth.Xterm256, ColorDepth.Ansi16 })
        {
            var screen = Draw(scene, width, height, new Theme(depth, GlyphTier.Full));
            File.WriteAllText(
                Path.Combine(folder, $"{scene}.{width}x{height}.{depth}.ansi".ToLowerInvariant()), SgrText.Render(screen, depth));
        }
    }

    private static string GetGoldenDirectory() => Path.Combine(RepositoryPaths.Root, "tests", "Tui.Tests", "Golden");
}
