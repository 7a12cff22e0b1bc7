using static ClusterMonitor.Tui.Forms.ImportFileReader;

namespace ClusterMonitor.Tui.Forms;

/// <summary>Takes variables from a file, because the embedded dashboard must not expose the environment of the seed.</summary>
internal sealed class GatusImportForm() : CheckImportForm("gatus")
{
    private readonly FormField _path = new("Config", "", "The path of the config file or directory on this host") { IsRequired = true };
    private readonly FormField _variables = new("Variables file", "", "The path of a file with one NAME=value per line");

    public override string Title => "Import from Gatus";

    public override IReadOnlyList<FormField> Fields => [_path, _variables, AppriseUrl, Replace];

    protected override void ReadInput(ImportConfig request)
    {
        ReadPath(_path, path => request.Files.Add(ReadFiles([.. FindYamlFiles(path).Select(RequireRegularFile)])));
        if (!string.IsNullOrWhiteSpace(_variables.Text))
        {
            ReadPath(_variables, path => ReadVariables(path, request));
        }
    }

    /// <summary>Adds only the variables that the config uses, because the file can contain unrelated secrets.</summary>
    private static void ReadVariables(string path, ImportConfig request)
    {
        var usedNames = request.Files.SelectMany(file => GatusVariables.FindNames(file.Text)).ToHashSet();
        var lines = ReadFiles([RequireRegularFile(path)])[0].Text.Split('\n', StringSplitOptions.TrimEntries);
        foreach (var (index, line) in lines.Index())
        {
            if (line.Length == 0 || line.StartsWith('#'))
            {
                continue;
            }

            if (line.Split('=', 2, StringSplitOptions.TrimEntries) is not [{ Length: > 0 } name, var value] || name.Any(char.IsWhiteSpace))
            {
                throw new UserError($"line {index + 1} must be NAME=value");
            }

            if (usedNames.Contains(name))
            {
                request.Variables[name] = value is ['"', .., '"'] or ['\'', .., '\''] ? value[1..^1] : value;
            }
        }
    }
}
