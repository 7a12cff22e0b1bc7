using System.CommandLine;
using ClusterMonitor.Seed.Checks.Reading;

namespace ClusterMonitor.Seed.Checks;

/// <summary>The verbs of <c>Seed checks</c>: some change or read the file, <c>test</c> asks the running seed.</summary>
internal static class ChecksFileCommand
{
    private const string Heading =
        "# Services that agents check: docs/CHECKS.md lists what can be written here. It is read again when it changes.\n";
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    public static void AddTo(ProgramCommand root)
    {
        var checks = root.Verb("checks", "Services that agents check from several places");
        var add = checks.Verb("add", "Adds a check to the file");
        var address = new Argument<string>("ADDRESS") { Description = "https://shop.example/, HOST:PORT (a TCP port) or HOST (ping)" };
        var called = new Option<string?>("--name") { HelpName = "NAME", Description = "Name of the check [default: its host]" };
        add.Add(address, called);
        add.OnRun(run => AddAsync(run, run.Arguments.GetValue(address)!, run.Arguments.GetValue(called)));

        var remove = checks.Verb("remove", "Removes a check from the file");
        var removed = new Argument<string>("NAME") { Description = "Name of a check" };
        remove.Add(removed);
        remove.OnRun(run => RemoveAsync(run, run.Arguments.GetValue(removed)!));

        checks.Verb("list", "Lists the checks in the file, or its mistakes").OnRun(ListAsync);

        var test = checks.Verb("test", "Runs a check now from each of its places, and prints each phase; needs the running seed");
        var name = new Argument<string>("NAME") { Description = "Name of the check" };
        test.Add(name);
        test.OnRun(run => TestAsync(run, run.Arguments.GetValue(name)!));
    }

    private static async Task<int> AddAsync(ProgramRun run, string address, string? called)
    {
        var (found, problem) = CheckTarget.OfAddress(address);
        var target = found ?? throw new UsageError($"ADDRESS is \"{address}\"; it {problem}");
        var name = called ?? DefaultName(target.Host);
        if (!CheckReader.IsName(name))
        {
            throw new UsageError($"\"{name}\" can't name a check; give it another --name of up to 64 letters, digits, '-', '_' and '.'");
        }

        var folder = run.Folder();
        if (!Directory.Exists(folder.Path))
        {
            throw new UserError(
                $"{folder.Path} does not exist, so no seed would read the check: name the seed's data folder with --data, or start the "
                    + "seed first");
        }

        var path = folder.Checks;
        var before = File.Exists(path) ? Read(run, path) : [];
        if (before.FirstOrDefault(c => c.Name == name) is { } taken)
        {
            throw new UserError($"{path} has a check {name} already, of {taken.Task.Target}: give this one another --name");
        }

        Append(
            run, folder, $"{HoconPath.Render([name])} = {new HoconScalar(address, quoted: true, new HoconOrigin("", 0, 0)).ToHocon()}\n");
        await run.PrintAsync($"{name} is in {path}: `Tui checks` shows its state, `Seed checks test {name}` tries it now")
            .ConfigureAwait(false);
        if (Surprise(target) is { } surprise)
        {
            await run.PrintAsync(surprise).ConfigureAwait(false);
        }

        if (!Directory.Exists(folder.Seed))
        {
            await run.Context.Error.WriteLineAsync(ControlCharEscaper.Escape(
                $"no seed has used {folder.Path} so far: if yours runs with another folder, name that with --data")).ConfigureAwait(false);
        }

        return ExitCodes.Done;
    }

    private static string DefaultName(string host)
    {
        // A name that starts with a hyphen would be parsed as an option.
        var name = host.StartsWith(':') ? "ipv6" + host
            : host.StartsWith("www.", StringComparison.OrdinalIgnoreCase) ? host[4..]
            : host;
        return name.Replace(':', '-').Trim('-');
    }

    private static async Task<int> RemoveAsync(ProgramRun run, string name)
    {
        var path = run.Folder().Checks;
        if (!File.Exists(path))
        {
            throw new UserError($"{path} does not exist, so it has no check {name}: name the seed's data folder with --data");
        }

        try
        {
            if (!ChecksFile.Remove(path, name, run.Context.Environment.GetValueOrDefault, out var others))
            {
                throw new UserError($"{path} has no check {name}{DidYouMean.Hint(name, others)}");
            }
        }
        catch (HoconException e)
        {
            throw new UserError(e.Message, e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.Unusable(path, "write to", e);
        }

        return await run.PrintAsync($"{name} is removed from {path}").ConfigureAwait(false);
    }

    /// <summary>A surprising property of the given address; null: none.</summary>
    private static string? Surprise(CheckTarget target) =>
        target.Host == "localhost" || (IPAddress.TryParse(target.Host, out var address) && IPAddress.IsLoopback(address))
            ? $"each agent checks its own {target.Host}: `from = NAME` in a block of the file chooses one"
        : target.Kind == CheckKind.Ping ? $"it is pinged; its pages would be https://{target.Host}/, a port {target.Host}:PORT"
        : null;

    private static void Append(ProgramRun run, DataFolder folder, string line)
    {
        var path = folder.Checks;
        try
        {
            folder.Create(folder.Path);
            ConfigFileEditor.Add(path, Heading, line, proposed => new ChecksFile(proposed, run.Context.Environment.GetValueOrDefault).Read());
        }
        catch (HoconException e)
        {
            // Braces around all of the file, for example.
            throw new UserError($"nothing can be added at the end of {path}; write this line where it belongs: {line.Trim()}", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw DataFolder.Unusable(path, "write to", e);
        }
    }

    private static async Task<int> ListAsync(ProgramRun run)
    {
        var path = run.Folder().Checks;
        if (!File.Exists(path))
        {
            return await run.PrintAsync($"{path} does not exist: `Seed checks add https://shop.example/` makes it").ConfigureAwait(false);
        }

        var rows = Read(run, path).Select(c => new[]
        {
            c.Name,
            c.Task.Kind.Word(),
            c.Task.Target,
            Durations.Say(c.Task.IntervalMs),
            c.Places == int.MaxValue ? "all" : $"{c.Places}",
            $"{c.Agree}",
        }).ToList();
        ReportTables.Write(run.Context, ["SERVICE", "KIND", "WHAT", "EVERY", "PLACES", "AGREE"], rows, numbersFrom: 3, numbersTo: 5);
        return ExitCodes.Done;
    }

    private static async Task<int> TestAsync(ProgramRun run, string name)
    {
        await using var link = run.OpenLink();
        var tried = await link.AskAsync<CheckTried>(new TryCheck { Check = name }, Patience).ConfigureAwait(false);
        CheckTables.WritePlaces(run.Context, tried.Places);
        return tried.Places.Any(p => p.Says == PlaceSays.Good) ? ExitCodes.Done : ExitCodes.Failed;
    }

    private static IReadOnlyList<Check> Read(ProgramRun run, string path)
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
