using ClusterMonitor.Seed.Alerts.Notify;
using ClusterMonitor.Seed.Alerts.Rules;

namespace ClusterMonitor.Seed.Setup;

internal sealed class RulesFileWriter(string path, Func<string, string?> environment, ChannelDependencies channels)
{
    private const string Beginning = "# When to call people, and whom: docs/ALERTS.md and docs/RECEIVERS.md.\n";

    /// <param name="group"><c>rules</c> or <c>receivers</c>.</param>
    /// <param name="secrets">Of the block, by the file that each goes into; null: none.</param>
    /// <exception cref="UserError">The name is taken, or the file can't be written.</exception>
    public RuleSet Add(string group, string name, HoconObject block, string remark, IReadOnlyDictionary<string, string>? secrets = null)
    {
        return Write(Lines, secrets);

        string Lines()
        {
            CheckFree(group, name);
            return $"\n# {OneLine(remark)}\n{HoconPath.Render([group, name])} {{\n{Indented(block)}}}\n";
        }
    }

    /// <summary>Takes a block back. Its lines stay for whoever reads the file; the last word counts.</summary>
    /// <exception cref="UserError">There is none, or the file can't be written.</exception>
    public void End(string group, string name, string remark)
    {
        Write(Lines);

        string Lines()
        {
            CheckThere(group, name);
            return $"\n# {OneLine(remark)}\n{HoconPath.Render([group, name])} = null\n";
        }
    }

    private void CheckThere(string group, string name)
    {
        var all = File.Exists(path) ? HoconFile.Read(path, environment).Find([group]) as HoconObject : null;
        var names = (all ?? HoconObject.Empty).Fields.Where(f => f.Value is HoconObject).Select(f => f.Key).ToList();
        if (!names.Contains(name))
        {
            throw new UserError(names.Count == 0
                ? $"{path} has no {group}"
                : $"{path} has no {group}.{name}; it has {string.Join(", ", names)}{DidYouMean.Hint(name, names)}");
        }
    }

    /// <exception cref="UserError">The name is taken.</exception>
    public void CheckFree(string group, string name)
    {
        if (File.Exists(path) && HoconFile.Read(path, environment).Find([group, name]) is { } there and not HoconScalar { IsNull: true })
        {
            throw new UserError($"{there.Origin}: there is {group}.{name} already; take another name, or change it there");
        }
    }

    /// <param name="lines">Makes what is added to the file.</param>
    private RuleSet Write(Func<string> lines, IReadOnlyDictionary<string, string>? secrets = null)
    {
        try
        {
            var rules = ConfigFileEditor.Add(path, Beginning, lines(), proposed => new RulesFile(proposed, environment, channels).Read());
            foreach (var (file, secret) in secrets ?? ImmutableDictionary<string, string>.Empty)
            {
                FileModes.WriteAtomically(file, Encoding.UTF8.GetBytes($"{secret}\n"), FileModes.OwnerFile);
            }

            return rules;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserError(
                $"can't write {path}: "
                    + $"{(e is UnauthorizedAccessException ? "permission denied; make it writable for the seed's user" : e.Message)}",
                e);
        }
    }

    private static string Indented(HoconObject block) =>
        string.Concat(block.ToHocon().Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => $"  {line}\n"));

    private static string OneLine(string text) => new([.. text.Select(c => char.IsControl(c) || c is '\u2028' or '\u2029' ? ' ' : c)]);
}
