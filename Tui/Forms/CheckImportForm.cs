using ClusterMonitor.Tui.Forms.Settings;

namespace ClusterMonitor.Tui.Forms;

/// <summary>Imports checks from files on the host that runs the dashboard.</summary>
internal abstract class CheckImportForm(string format) : Form
{
    private const int MaxListedNotes = 5;

    public override IReadOnlyList<FormAction> Actions =>
        [new("Preview", state => Run(state, isDryRun: true)), new("Import", state => Run(state, isDryRun: false))];

    protected FormField AppriseUrl { get; } = new("Apprise URL", "", "An Apprise API server for services that have no built-in receiver")
    {
        Validate = text => HostNames.TryParseUrl(text, out _) ? null : "must be a URL such as http://apprise.example:8000",
    };

    protected FormField Replace { get; } =
        FormField.CreateCheckBox("Replace", false, "Replace a different imported entry that has the same name");

    /// <summary>Rejects pipes and devices, which would block the dashboard. Their length is 0.</summary>
    protected static string RequireRegularFile(string path)
    {
        if (File.Exists(path) && (new FileInfo(path).ResolveLinkTarget(true) ?? new FileInfo(path)) is not FileInfo { Length: > 0 })
        {
            throw new UserError($"{path} is empty or is not a regular file");
        }

        return path;
    }

    /// <summary>Passes the path in a field to <paramref name="read"/>, and stores any error in the field.</summary>
    protected static void ReadPath(FormField field, Action<string> read)
    {
        try
        {
            read(field.Text.Trim());
        }
        catch (Exception e) when (e is UserError or IOException or UnauthorizedAccessException)
        {
            field.Error = e.Message;
        }
    }

    protected abstract void ReadInput(ImportConfig request);

    protected virtual void Send(AppState state, ImportConfig request)
    {
        Message = new FormMessage("waiting for a response from the seed");
        state.Send(state.WithUser(request), response => ShowResult(state, request, response));
    }

    protected void ShowResult(AppState state, ImportConfig request, object response)
    {
        Message = response is ImportReport report
            ? new FormMessage(Describe(report, request.DryRun), true)
            : new FormMessage(EntryActions.GetError(response), false);
        if (state.Form != this)
        {
            state.Notice = (Message.Text.Split('\n')[0], response is ImportReport);
        }
        else if (response is ImportReport && !request.DryRun)
        {
            state.Form = new MessageForm(Title, Message.Text);
        }
    }

    private string Describe(ImportReport report, bool isDryRun)
    {
        var entries = report.Entries.Select(ImportedEntryDto.From).ToList();
        var counts = entries.CountBy(entry => entry.Change).Select(change => $"{change.Value} {change.Key}").DefaultIfEmpty("no entries");
        List<string> notes =
        [
            .. entries.Where(entry => entry.Reason is not null).Select(entry => $"Skipped {entry.Name}: {entry.Reason}"),
            .. entries.SelectMany(entry => entry.Notes, (entry, note) => $"{entry.Name}: {note}"),
            .. report.Warnings,
        ];
        List<string> lines = [$"{(isDryRun ? "Preview" : "Imported")}: {string.Join(", ", counts)}."];
        if (notes.Count > MaxListedNotes)
        {
            lines.Add($"For all {notes.Count} notes, run `clustermonitor import {format} FILE --dry-run`.");
        }

        return string.Join('\n', lines.Concat(notes.Take(MaxListedNotes)));
    }

    private void Run(AppState state, bool isDryRun)
    {
        if (!ValidateFields())
        {
            return;
        }

        var request = new ImportConfig
        {
            Format = format,
            DryRun = isDryRun,
            AppriseUrl = AppriseUrl.Text.Trim(),
            Replace = Replace.Text == FormField.On,
        };
        ReadInput(request);
        if (!ShowFieldErrors())
        {
            Send(state, request);
        }
    }
}
