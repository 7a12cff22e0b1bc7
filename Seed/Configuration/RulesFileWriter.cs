using ClusterMonitor.Seed.Alerting.Alerts.Rules;
using ClusterMonitor.Seed.Alerting.Notifications;
using ClusterMonitor.Seed.ControlPlane.Store;

namespace ClusterMonitor.Seed.Configuration;

internal sealed class RulesFileWriter(string path, Func<string, string?> environment, ChannelDependencies channels, IConfigSource config)
{
    private const string FileHeader = "# Alert rules and receivers. See docs/alerts.md and docs/notifications.md.\n";

    /// <param name="section">The configuration section, such as <c>rules</c> or <c>receivers</c>.</param>
    /// <exception cref="UserError">The name is already in use, or the file cannot be written.</exception>
    public RuleSet Add(string section, string name, HoconObject block, string comment)
    {
        return Append(BuildText);

        string BuildText()
        {
            EnsureNameAvailable(section, name);
            var fields = FormatIndented(block);
            return $"\n# {ToSingleLine(comment)}\n{HoconPath.Render([section, name])} {{\n{fields}}}\n";
        }
    }

    /// <summary>Removes a block by appending a null override. The original lines remain in the file for reference.</summary>
    /// <exception cref="UserError">The block does not exist, or the file cannot be written.</exception>
    public void Remove(string section, string name, string comment)
    {
        Append(BuildText);

        string BuildText()
        {
            EnsureExists(section, name);
            return $"\n# {ToSingleLine(comment)}\n{HoconPath.Render([section, name])} = null\n";
        }
    }

    private void EnsureExists(string section, string name)
    {
        var sectionConfig = PathProbe.FileExists(path) ? HoconFile.Read(path, environment).Find([section]) as HoconObject : null;
        var names = (sectionConfig ?? HoconObject.Empty).Fields.Where(f => f.Value is HoconObject).Select(f => f.Key).ToList();
        if (!names.Contains(name))
        {
            throw new UserError(names.Count == 0
                ? $"no {section} defined in {path}"
                : $"{section}.{name} not found in {path}; available: "
                    + $"{string.Join(", ", names)}{SpellingSuggester.FormatHint(name, names)}");
        }
    }

    /// <exception cref="UserError">The name is already in use.</exception>
    public void EnsureNameAvailable(string section, string name)
    {
        if (config.Current.Find(section, name) is not null)
        {
            throw new UserError($"{section}/{name} already exists; choose a different name or change it with `clustermonitor config set`");
        }

        if (PathProbe.FileExists(path)
            && HoconFile.Read(path, environment).Find([section, name]) is { } existing and not HoconScalar { IsNull: true })
        {
            throw new UserError($"{existing.Origin}: {section}.{name} already exists; choose a different name or edit the existing entry");
        }
    }

    /// <param name="buildText">Returns the text to append to the file.</param>
    private RuleSet Append(Func<string> buildText)
    {
        try
        {
            using var rootAccess = ServiceAccountScope.AccessAsRoot(path);
            return ConfigFileEditor.Append(
                path, FileHeader, buildText(), proposed => new RulesFile(proposed, environment, channels, config).Read());
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserError(
                $"cannot write {path}: "
                    + $"{(e is UnauthorizedAccessException ? "permission denied; grant the seed user write access" : e.Message)}",
                e);
        }
    }

    private static string FormatIndented(HoconObject block) =>
        string.Concat(block.ToHocon().Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => $"  {line}\n"));

    private static string ToSingleLine(string text) => new([.. text.Select(c => char.IsControl(c) || c is '\u2028' or '\u2029' ? ' ' : c)]);
}
