using System.CommandLine;
using ClusterMonitor.Seed.Checks.Definitions;

namespace ClusterMonitor.Seed.Cli;

/// <summary>
/// Implements the <c>Seed checks</c> subcommands. Only <c>test</c> requires a running seed; the others operate on the checks file.
/// </summary>
internal static class ChecksFileCommand
{
    private const string FileHeader =
        "# Services that agents check: docs/CHECKS.md lists what can be written here. It is read again when it changes.\n";
    private static readonly TimeSpan TestTimeout = TimeSpan.FromMinutes(3);

    public static void AddTo(ProgramCommand root)
    {
        var checks = root.AddCommand("checks", "Services that agents check from several places");
        var add = checks.AddCommand("add", "Adds a check to the file");
        var address = new Argument<string>("ADDRESS") { Description = "https://shop.example/, HOST:PORT (a TCP port) or HOST (ping)" };
        var nameOption = new Option<string?>("--name") { HelpName = "NAME", Description = "Name of the check [default: its host]" };
        add.Add(address, nameOption);
        add.SetHandler(run => AddAsync(run, run.Arguments.GetValue(address)!, run.Arguments.GetValue(nameOption)));

        var remove = checks.AddCommand("remove", "Removes a check from the file");
        var nameToRemove = new Argument<string>("NAME") { Description = "Name of a check" };
        remove.Add(nameToRemove);
        remove.SetHandler(run => RemoveAsync(run, run.Arguments.GetValue(nameToRemove)!));

        checks.AddCommand("list", "Lists the checks in the file, or its mistakes").SetHandler(ListAsync);

        var test = checks.AddCommand("test", "Runs a check now from each of its places, and prints each phase; needs the running seed");
        var name = new Argument<string>("NAME") { Description = "Name of the check" };
        test.Add(name);
        test.SetHandler(run => TestAsync(run, run.Arguments.GetValue(name)!));
    }

    private static async Task<int> AddAsync(ProgramRun run, string address, string? requestedName)
    {
        var (parsedTarget, error) = CheckTarget.ParseAddress(address);
        var target = parsedTarget ?? throw new UsageError($"ADDRESS is \"{address}\"; it {error}");
        var name = requestedName ?? GetDefaultName(target.Host);
        if (!CheckReader.IsValidName(name))
        {
            throw new UsageError($"\"{name}\" can't name a check; give it another --name of up to 64 letters, digits, '-', '_' and '.'");
        }

        var folder = run.GetDataFolder();
        if (!Directory.Exists(folder.Path))
        {
            throw new UserError(
                $"{folder.Path} does not exist, so no seed would read the check: name the seed's data folder with --data, or start the "
                    + "seed first");
        }

        var path = folder.ChecksFile;
        var existingChecks = File.Exists(path) ? LoadChecks(run, path) : [];
        if (existingChecks.FirstOrDefault(c => c.Name == name) is { } duplicate)
        {
            throw new UserError($"{path} has a check {name} already, of {duplicate.Task.Target}: give this one another --name");
        }

        Append(
            run, folder, $"{HoconPath.Render([name])} = {new HoconScalar(address, quoted: true, new HoconOrigin("", 0, 0)).ToHocon()}\n");
        await run.PrintAsync($"{name} is in {path}: `Tui checks` shows its state, `Seed checks test {name}` tries it now")
            .ConfigureAwait(false);
        if (GetTargetHint(target) is { } hint)
        {
            await run.PrintAsync(hint).ConfigureAwait(false);
        }

        if (!Directory.Exists(folder.SeedDirectory))
        {
            await run.Context.Error.WriteLineAsync(ControlCharEscaper.Escape(
                $"no seed has used {folder.Path} so far: if yours runs with another folder, name that with --data")).ConfigureAwait(false);
        }

        return ExitCodes.Success;
    }

    private static string GetDefaultName(string host)
    {
        // A name that starts with a hyphen would be parsed as an option.
        var name = host.StartsWith(':') ? "ipv6" + host
            : host.StartsWith("www.", StringComparison.OrdinalIgnoreCase) ? host[4..]
            : host;
        return name.Replace(':', '-').Trim('-');
    }

    private static async Task<int> RemoveAsync(ProgramRun run, string name)
    {
        var path = run.GetDataFolder().ChecksFile;
        if (!File.Exists(path))
        {
            throw new UserError($"{path} does not exist, so it has no check {name}: name the seed's data folder with --data");
        }

        try
        {
            if (!ChecksFile.Remove(path, name, run.Context.Environment.GetValueOrDefault, out var otherNames))
            {
                throw new UserError($"{path} has no check {name}{DidYouMean.FormatHint(name, otherNames)}");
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

        return await run.PrintAsync($"{name} is removed from {path}").ConfigureAwait(false);
    }

    /// <summary>Returns a hint if the target may not behave as the user expects; otherwise, null.</summary>
    private static string? GetTargetHint(CheckTarget target) =>
        target.Host == "localhost" || (IPAddress.TryParse(target.Host, out var address) && IPAddress.IsLoopback(address))
            ? $"each agent checks its own {target.Host}: `from = NAME` in a block of the file chooses one"
        : target.Kind == CheckKind.Ping ? $"it is pinged; its pages would be https://{target.Host}/, a port {target.Host}:PORT"
        : null;

    private static void Append(ProgramRun run, DataFolder folder, string line)
    {
        var path = folder.ChecksFile;
        try
        {
            folder.Create(folder.Path);
            ConfigFileEditor.Append(path, FileHeader, line, proposed => new ChecksFile(proposed, run.Context.Environment.GetValueOrDefault).Read());
        }
        catch (HoconException e)
        {
            // Appending fails if, for example, the whole file is enclosed in braces.
            throw new UserError($"nothing can be added at the end of {path}; write this line where it belongs: {line.Trim()}", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.CreateIOError(path, "write to", e);
        }
    }

    private static async Task<int> ListAsync(ProgramRun run)
    {
        var path = run.GetDataFolder().ChecksFile;
        if (!File.Exists(path))
        {
            return await run.PrintAsync($"{path} does not exist: `Seed checks add https://shop.example/` makes it").ConfigureAwait(false);
        }

        var rows = LoadChecks(run, path).Select(c => new[]
        {
            c.Name,
            c.Task.Kind.Word(),
            c.Task.Target,
            Durations.Say(c.Task.IntervalMs),
            c.LocationCount == int.MaxValue ? "all" : $"{c.LocationCount}",
            $"{c.Quorum}",
        }).ToList();
        ReportTables.Write(run.Context, ["SERVICE", "KIND", "WHAT", "EVERY", "PLACES", "AGREE"], rows, firstNumericColumn: 3, lastNumericColumn: 5);
        return ExitCodes.Success;
    }

    private static async Task<int> TestAsync(ProgramRun run, string name)
    {
        await using var link = run.OpenLink();
        var response = await link.AskAsync<CheckTried>(new TryCheck { Check = name }, TestTimeout).ConfigureAwait(false);
        CheckTables.WriteLocations(run.Context, response.Places);
        return response.Places.Any(p => p.Says == PlaceSays.Good) ? ExitCodes.Success : ExitCodes.Failure;
    }

    private static IReadOnlyList<Check> LoadChecks(ProgramRun run, string path)
    {
        try
        {
            return new ChecksFile(path, run.Context.Environment.GetValueOrDefault).Read();
        }
        catch (HoconException e)
        {
            throw new UserError(e.Message, e);
        }
    }
}
