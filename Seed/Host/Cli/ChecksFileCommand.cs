using System.CommandLine;
using ClusterMonitor.Seed.Alerting.Checks.Definitions;
using ClusterMonitor.Seed.ControlPlane.Store;
using ClusterMonitor.Tui.Commands.Entries;
using static ClusterMonitor.Hosting.Output.OutputColumn;

namespace ClusterMonitor.Seed.Host.Cli;

/// <summary>
/// Implements the <c>Seed checks</c> subcommands. Only <c>test</c> requires a running seed; <c>add</c> and <c>remove</c> edit the checks
/// file.
/// </summary>
internal static class ChecksFileCommand
{
    private const string FileHeader =
        "# Check definitions. See docs/reference/checks.md for the syntax. Changes are reloaded automatically.\n";

    public static void AddTo(ProgramCommand root)
    {
        var checks = root.AddCommand("checks", "Manage checks that agents run from multiple locations");
        var add = checks.AddCommand("add", "Add a check");
        var address = new Argument<string>("ADDRESS") { Description = "Target to check: a URL, HOST:PORT (TCP) or HOST (ping)" };
        var nameOption = new Option<string?>("--name") { HelpName = "NAME", Description = "Name of the check [default: the host name]" };
        add.Add(address, nameOption);
        add.SetHandler(run => AddAsync(run, run.Arguments.GetValue(address)!, run.Arguments.GetValue(nameOption)));

        var remove = checks.AddCommand("remove", "Remove a check");
        var nameToRemove = new Argument<string>("NAME") { Description = "Name of the check" };
        remove.Add(nameToRemove);
        remove.SetHandler(run => RemoveAsync(run, run.Arguments.GetValue(nameToRemove)!));

        checks.AddCommand("list", "Validate and list the configured checks").SetHandler(ListAsync);

        var test = checks.AddCommand(
            "test", "Run a check once from each location and show the timing of each phase (requires a running seed)");
        var name = new Argument<string>("NAME") { Description = "Name of the check" };
        test.Add(name);
        test.SetHandler(run => TestAsync(run, run.Arguments.GetValue(name)!));
    }

    private static async Task<int> AddAsync(CommandInvocation run, string address, string? requestedName)
    {
        var (parsedTarget, error) = CheckTarget.ParseAddress(address);
        var target = parsedTarget ?? throw new UsageError($"invalid address \"{address}\": {error}");
        var name = requestedName ?? target.GetDefaultName();
        if (!CheckReader.IsValidName(name))
        {
            throw new UsageError(
                $"invalid check name \"{name}\"; use --name to set a name of up to 64 ASCII letters, digits, '-', '_' or '.'");
        }

        var folder = run.GetDataFolder();
        if (!PathProbe.DirectoryExists(folder.Path))
        {
            throw new UserError(
                $"directory {folder.Path} not found; set --data to the seed's data directory, or start the seed first");
        }

        var path = folder.ChecksFile;
        if (run.ReadStoredConfig().Current.Find(ChecksFile.Kind, name) is not null)
        {
            throw new UserError($"check {name} already exists in the store; use --name to choose a different name");
        }

        var existingChecks = LoadChecks(new ChecksFile(path, run.Context.Environment.GetValueOrDefault, StaticConfigSource.Empty));
        if (existingChecks.Enabled.FirstOrDefault(c => c.Name == name) is { } duplicate)
        {
            throw new UserError(
                $"check {name} already exists in {path} (target {duplicate.DisplayTarget}); use --name to choose a different name");
        }

        Append(
            run, folder, $"{HoconPath.Render([name])} = {new HoconScalar(address, quoted: true, new HoconOrigin("", 0, 0)).ToHocon()}\n");
        await run.PrintAsync(
            $"Added check {name} to {path}. Run `clustermonitor check list` to view its state "
                + $"or `clustermonitor check test {name}` to test it")
            .ConfigureAwait(false);
        if (target.GetHint("set `from = NAME` in the check's block") is { } hint)
        {
            await run.PrintAsync(hint).ConfigureAwait(false);
        }

        if (!PathProbe.DirectoryExists(folder.SeedDirectory))
        {
            await run.Context.Error.WriteLineAsync(ControlCharEscaper.Escape(
                $"no seed data found in {folder.Path}; if the seed uses a different directory, specify it with --data"))
                .ConfigureAwait(false);
        }

        return ExitCodes.Success;
    }

    private static async Task<int> RemoveAsync(CommandInvocation run, string name)
    {
        var path = run.GetDataFolder().ChecksFile;
        if (!PathProbe.FileExists(path))
        {
            throw CreateNotFoundError($"check {name} not found: {path} does not exist; set --data to the seed's data directory");
        }

        try
        {
            if (!ChecksFile.Remove(path, name, run.Context.Environment.GetValueOrDefault, out var otherNames))
            {
                throw CreateNotFoundError($"check {name} not found in {path}{SpellingSuggester.FormatHint(name, otherNames)}");
            }
        }
        catch (HoconException e)
        {
            throw new UserError(e.Message, e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(path, "write to", e);
        }

        return await run.PrintAsync($"Removed check {name} from {path}").ConfigureAwait(false);

        UserError CreateNotFoundError(string message) => new(run.ReadStoredConfig().Current.Find(ChecksFile.Kind, name) is null
            ? message
            : $"check {name} is defined in the store, not in {path}; run `clustermonitor check remove {name}`");
    }

    private static void Append(CommandInvocation run, DataFolder folder, string line)
    {
        var path = folder.ChecksFile;
        try
        {
            folder.CreateSubdirectory(folder.Path);
            ConfigFileEditor.Append(
                path,
                FileHeader,
                line,
                proposed => new ChecksFile(proposed, run.Context.Environment.GetValueOrDefault, StaticConfigSource.Empty).Read());
        }
        catch (HoconException e)
        {
            // Appending fails if, for example, the whole file is enclosed in braces.
            throw new UserError($"cannot append to {path}; add this line manually: {line.Trim()}", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(path, "write to", e);
        }
    }

    private static async Task<int> ListAsync(CommandInvocation run)
    {
        var path = run.GetDataFolder().ChecksFile;
        var file = new ChecksFile(path, run.Context.Environment.GetValueOrDefault, run.ReadStoredConfig());
        var loaded = LoadChecks(file);
        var checks = loaded.Enabled;
        foreach (var warning in loaded.Warnings)
        {
            run.Context.WriteError(warning);
        }

        if (checks.Count == 0 && !PathProbe.FileExists(path))
        {
            return await run.PrintAsync(
                $"No checks configured ({path} does not exist). Add one with `clustermonitor check add https://shop.example/`")
                .ConfigureAwait(false);
        }

        var rows = checks.Select(c => new[]
        {
            c.Name,
            c.Task.Kind.ToName(),
            c.DisplayTarget,
            Durations.Format(c.Task.IntervalMs),
            c.LocationCount == int.MaxValue ? "all" : $"{c.LocationCount}",
            $"{c.Quorum}",
        }).ToList();
        run.Output.WriteTable(
            [Value("CHECK"), Value("KIND"), Text("TARGET"), Number("INTERVAL", 1), Number("LOCATIONS", 2), Number("QUORUM", 2)], rows);
        return ExitCodes.Success;
    }

    private static async Task<int> TestAsync(CommandInvocation run, string name)
    {
        await using var link = run.OpenLink();
        return await CheckCommands.TestAsync(run, link, name).ConfigureAwait(false);
    }

    private static LoadedChecks LoadChecks(ChecksFile file)
    {
        try
        {
            return file.Read();
        }
        catch (HoconException e)
        {
            throw new UserError(e.Message, e);
        }
    }
}
