using ClusterMonitor.Seed.Alerting.Checks.Definitions;

namespace ClusterMonitor.Seed.Api;

/// <summary>Converts a <see cref="ChangeChecks"/> request to an <see cref="ApplyConfig"/> transaction.</summary>
internal sealed class CheckBatch
{
    /// <summary>The largest number of checks that a seed can store.</summary>
    public const int MaxNames = 10_000;

    /// <summary>Keeps the response below the maximum message size, together with the names of all checks.</summary>
    private const int MaxErrorBytes = 1 << 20;

    private readonly ChangeChecks _request;
    private readonly List<ConfigApplyError> _errors = [];
    private readonly Dictionary<string, string> _files = new(StringComparer.Ordinal);

    /// <exception cref="UserError">The request is invalid.</exception>
    public CheckBatch(ChangeChecks request)
    {
        if (request.Action is not (CheckAction.Pause or CheckAction.Resume or CheckAction.Label or CheckAction.Remove))
        {
            throw UserError.ForField("action", "must be pause, resume, label or remove");
        }

        _request = request;
        Names = [.. request.Names.Distinct()];
        if (Names.Count is 0 or > MaxNames)
        {
            throw UserError.ForField("names", $"must list 1 to {MaxNames} checks");
        }

        Transaction = new ApplyConfig { DryRun = request.DryRun, User = request.User, SkipRejected = true };
    }

    public IReadOnlyList<string> Names { get; }

    public ApplyConfig Transaction { get; }

    public int ErrorCount => _errors.Count;

    /// <param name="response">The <see cref="ConfigItem"/> of the check, or the reason why it cannot be read.</param>
    public void Add(string name, IMessage response)
    {
        if (response is not ConfigItem item)
        {
            _errors.Add(new ConfigApplyError { Kind = ChecksFile.Kind, Name = name, Refusal = (QueryRefused)response });
            return;
        }

        var precondition = new ConfigPrecondition { IfMatch = { item.Revision } };
        if (_request.Action == CheckAction.Remove)
        {
            _files.Add(name, item.File);
            Transaction.Deletions.Add(new DeleteConfig { Kind = ChecksFile.Kind, Name = name, Precondition = precondition });
            return;
        }

        var body = ConfigJson.Serialize(Change(HoconReader.Read(item.Body, name)));
        Transaction.Entries.Add(new PutConfig { Kind = ChecksFile.Kind, Name = name, Body = body, Precondition = precondition });
    }

    /// <summary>Returns the response for the result of the transaction.</summary>
    public IMessage Complete(ConfigApplyResult result)
    {
        // An error that does not belong to one of the checks, such as an exceeded limit, has prevented all changes.
        var names = Names.ToHashSet(StringComparer.Ordinal);
        if (result.Errors.FirstOrDefault(error => error.Kind != ChecksFile.Kind || !names.Contains(error.Name)) is { } failure)
        {
            var subject = failure.Name.Length > 0 ? $"{failure.Kind}/{failure.Name} " : "";
            return new QueryRefused(failure.Refusal) { Text = subject + failure.Refusal.Text };
        }

        foreach (var change in result.Changes)
        {
            change.Keys.Clear();
            change.File = _files.GetValueOrDefault(change.Name, "");
        }

        result.Errors.Add(_errors);
        result.ErrorCount = result.Errors.Count;
        var errorBytes = 0;
        foreach (var error in result.Errors)
        {
            errorBytes += error.Refusal.CalculateSize();
            if (errorBytes > MaxErrorBytes)
            {
                error.Refusal = new QueryRefused { Reason = error.Refusal.Reason, Text = "cannot be changed; retry it alone for details" };
            }
        }

        return result;
    }

    private static HoconScalar? ToValue(string text) => text.Length > 0 ? new HoconScalar(text, quoted: true, default) : null;

    private HoconObject Change(HoconObject body)
    {
        if (_request.Action == CheckAction.Label)
        {
            return _request.Labels.Aggregate(
                _request.HasGroup ? body.WithValue(["group"], ToValue(_request.Group)) : body,
                (current, label) => current.WithValue(["labels", label.Key], ToValue(label.Value)));
        }

        var enable = _request.Action == CheckAction.Resume;
        return body.IsEnabled() == enable
            ? body
            : body.WithValue([ConfigBody.EnabledKey], enable ? null : new HoconScalar("false", quoted: false, default));
    }
}
