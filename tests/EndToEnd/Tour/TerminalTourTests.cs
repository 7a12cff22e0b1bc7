using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using ClusterMonitor.CommandHost.Tour;

namespace ClusterMonitor.EndToEnd.Tour;

/// <summary>Runs every read-only command and opens every dashboard view on a pseudoterminal. Both lists come from the product.</summary>
public sealed class TerminalTourTests : IAsyncLifetime
{
    private static readonly (int Columns, int Rows)[] Sizes = [(80, 24), (100, 30), (160, 48)];
    private static readonly string GoldenDirectory = Path.Combine(RepositoryPaths.Root, "tests", "EndToEnd", "Tour", "Golden");
    private static readonly bool IsUpdating = Environment.GetEnvironmentVariable("UPDATE_GOLDEN") is { Length: > 0 };

    /// <summary>A zone in which it is about noon, so that the date does not change during the tour.</summary>
    private readonly string _zone = string.Create(CultureInfo.InvariantCulture, $"Etc/GMT{DateTime.UtcNow.Hour - 12:+0;-0}");

    private readonly MonitoredFleet _fleet = new();
    private readonly List<string> _faults = [];
    private readonly HashSet<string> _goldenFiles = [];
    private TmuxTerminal _terminal = null!;
    private int _promptNumber = 1;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _fleet.DisposeAsync();

    [Fact]
    public void The_checker_finds_broken_names_states_times_and_headings()
    {
        string[] lines = [" NO  STATE    SINCE", " DE", " w   unreach  18:0", " e   able     2:07", "the node db-primary.f", "ra1.example"];

        Assert.Equal(5, ScreenChecker.FindBrokenWords(lines).Count());
    }

    [FactRequires("tmux")]
    public async Task Every_command_and_view_fits_the_terminal()
    {
        var catalog = JsonSerializer.Deserialize<TourCatalog>(
            (await RunningProgram.RunAsync(Programs.CommandHost, _fleet.Folder, "catalog")).GetOutputOrThrow())!;
        var commandLines = TourPlan.GetCommandLines(catalog, DateTime.UtcNow.ToString("yyyy-MM", CultureInfo.InvariantCulture));
        await using var receiver = FakeHttpServer.WithResponse("200 OK");
        await TourFleet.StageAsync(_fleet, receiver.Url);
        await using var terminal = _terminal = await TmuxTerminal.StartAsync(
            _fleet.Folder, 80, 24, $"XDG_STATE_HOME={_fleet.Folder}", $"MONITOR_DATA={_fleet.Data}", $"TZ={_zone}", "LANG=C.UTF-8");

        await terminal.SendLineAsync($"{string.Join(' ', Programs.GetCommand(Programs.Tui))}; echo dashboard ended $?");
        await terminal.WaitForTextAsync(TourNodes.Web);
        await VisitAtEachSizeAsync(catalog.Views, VisitViewAsync);
        await terminal.SendKeysAsync("C-c");
        await terminal.WaitForTextAsync("dashboard ended 0");

        await terminal.SendLineAsync(string.Join(' ', Programs.GetCommand(Programs.CommandHost).Append("shell")));
        await terminal.WaitForTextAsync("[1]$");
        await VisitAtEachSizeAsync(commandLines.FindAll(line => !TourPlan.ShowsHost(line)), VisitCommandAsync);

        // This agent joins last, because the state of the test machine must not appear in golden files.
        _fleet.StartAgent(TourPlan.RealNode);
        await _fleet.WaitForStateAsync(TourPlan.RealNode, "up");
        await VisitAtEachSizeAsync(commandLines.FindAll(TourPlan.ShowsHost), VisitCommandAsync);

        _faults.AddRange(Directory.GetFiles(GoldenDirectory).Except(_goldenFiles).Select(file => $"{file} belongs to no screen"));
        Assert.True(_faults.Count == 0, string.Join("\n\n", _faults));
    }

    private static string[] SplitLines(string screen) => [.. screen.TrimEnd().Split('\n').Select(line => line.TrimEnd())];

    private static string GetGoldenPath(string subject)
    {
        var name = Regex.Replace(Regex.Replace(subject, @"\d{4}-\d\d", ""), "[^a-z0-9]+", "-").Trim('-');
        return Path.Combine(GoldenDirectory, $"{name}.txt");
    }

    private async Task VisitAtEachSizeAsync(IReadOnlyList<string> items, Func<string, int, int, Task> visit)
    {
        foreach (var (columns, rows) in Sizes)
        {
            await _terminal.ResizeAsync(columns, rows);
            foreach (var item in items)
            {
                await visit(item, columns, rows);
            }
        }
    }

    private async Task VisitViewAsync(string view, int columns, int rows)
    {
        // Some views show the selected node. Passing through its details also proves that the screen changes.
        await _terminal.SendLineAsync($":node {TourNodes.Database}");
        var nodeScreen = await WaitForViewAsync(lines => lines[1].Contains($"› {TourNodes.Database}  Esc", StringComparison.Ordinal));
        var screen = nodeScreen;
        if (view != "node")
        {
            await _terminal.SendLineAsync(view == "board" ? $":board {TourFleet.Board}" : $":{view}");
            screen = await WaitForViewAsync(lines => !lines[1].Contains($"› {TourNodes.Database}  Esc", StringComparison.Ordinal));
        }

        // A capture can show part of a frame. The key line is drawn last.
        var goldenPath = GetGoldenPath($"view {view}");
        if (columns == Sizes[0].Columns && !IsUpdating && File.Exists(goldenPath))
        {
            var keyLine = ScreenChecker.Normalize([File.ReadLines(goldenPath).Last()]);
            screen = await WaitForViewAsync(lines => ScreenChecker.Normalize([lines[^1]]) == keyLine);
        }

        Report($"view {view}", columns, screen, ScreenChecker.FindBrokenWords(screen));
        if (columns == Sizes[0].Columns)
        {
            // The last line lists the keys. Tui.Tests compares the contents of each view, with fixed data.
            CompareWithGoldenFile($"view {view}", screen, lines => ScreenChecker.GetHeadings(lines).Append(lines[^1]));
        }

        async Task<string[]> WaitForViewAsync(Func<string[], bool> isOpen) => SplitLines(await Wait.ForAsync(
            $"view {view} at {columns} columns",
            _terminal.CaptureScreenAsync,
            text => SplitLines(text) is var lines && lines.Length == rows && lines.Max(line => line.Length) > columns - 2 && isOpen(lines)
                && !text.Contains("loading", StringComparison.Ordinal) && !lines[^1].TrimStart().StartsWith(':')));
    }

    private async Task VisitCommandAsync(string command, int columns, int rows)
    {
        var captured = await RunCommandAsync(command);
        var output = captured[..^1];
        var faults = output.Where(line => line.Length > columns && !TourPlan.IsVerbatim(command, line))
            .Select(line => $"the terminal wrapped \"{line}\"")
            .Concat(ScreenChecker.FindBrokenWords(output))
            .ToList();
        if (captured[^1].Contains("exit code", StringComparison.Ordinal) != TourPlan.IsFailing(command))
        {
            faults.Add($"unexpected end: {captured[^1]}");
        }

        Report(command, columns, output, faults);
        if (columns == Sizes[0].Columns && !TourPlan.ShowsHost(command))
        {
            string[] screen = [$"$ clustermonitor {command}", .. output.Take(rows - 1).Select(HideLocalDetails)];
            CompareWithGoldenFile(
                command, screen, lines => TourPlan.DependsOnTiming(command) ? ScreenChecker.GetHeadings(lines).Prepend(lines[1]) : lines);
        }
    }

    /// <summary>Returns the output and the next prompt. A busy machine can delay a heartbeat, so transient states are waited out.</summary>
    private async Task<string[]> RunCommandAsync(string command) => SplitLines(await Wait.ForAsync(
        $"`{command}` shows the staged states",
        async () =>
        {
            var prompt = $"[{++_promptNumber}]$";
            await _terminal.SendLineAsync(command);
            return await Wait.ForAsync(command, _terminal.CaptureUnwrappedAsync, text => text.Contains(prompt, StringComparison.Ordinal));
        },
        text => !command.StartsWith("node ", StringComparison.Ordinal) || !Regex.IsMatch(text, @"\b(suspect|unreachable) +(since )?\d")));

    private string HideLocalDetails(string line) => line.Replace(_fleet.Folder, "/srv/monitor", StringComparison.Ordinal);

    private void Report(string subject, int columns, string[] screen, IEnumerable<string> faults)
    {
        if (faults.ToList() is { Count: > 0 } found)
        {
            _faults.Add($"{subject} at {columns} columns: {string.Join("; ", found)}\n{string.Join('\n', screen.Take(50))}");
        }
    }

    private void CompareWithGoldenFile(string subject, string[] screen, Func<string[], IEnumerable<string>> selectStableLines)
    {
        var path = GetGoldenPath(subject);
        _goldenFiles.Add(path);
        if (IsUpdating)
        {
            Directory.CreateDirectory(GoldenDirectory);
            File.WriteAllLines(path, screen);
        }

        var golden = File.Exists(path) ? File.ReadAllLines(path) : screen;
        if (!File.Exists(path) || ScreenChecker.Normalize(selectStableLines(golden)) != ScreenChecker.Normalize(selectStableLines(screen)))
        {
            Report(subject, Sizes[0].Columns, screen, [$"the screen differs from {path}; review it, and run with UPDATE_GOLDEN=1"]);
        }
    }
}
