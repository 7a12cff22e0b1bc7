namespace ClusterMonitor.NodeAgent.Snmp;

/// <summary>Reads objects and tables. All methods throw <see cref="SnmpException"/> if the device cannot be read.</summary>
internal sealed class SnmpClient(SnmpSession session, SnmpRequestSize requestSize)
{
    /// <summary>The maximum number of rows per column. Guards against devices that return an unbounded table.</summary>
    public const int MaxRows = 4096;

    /// <summary>Limits the memory for OIDs and strings. IF-MIB needs 5 MiB with the maximum number of rows and the longest names.</summary>
    private const int MaxWalkBytes = 8 << 20;

    /// <summary>Returns the value of one object. An object that does not exist has neither a number nor text.</summary>
    public async Task<SnmpValue> GetAsync(SnmpOid oid)
    {
        var request = new SnmpRequest(SnmpPduType.Get, [oid]);
        SnmpPdu? response;
        do
        {
            response = await session.TrySendAsync(request).ConfigureAwait(false);
        }
        while (response is null);

        return response switch
        {
            { Error: SnmpErrorStatus.NoSuchName } => default,
            { Error: not SnmpErrorStatus.NoError } => throw CreateErrorException(response),
            { Variables: [var variable] } when variable.Oid.CompareTo(oid) == 0 => variable.Value,
            _ => throw session.CreateInvalidResponseException("it does not contain the requested object"),
        };
    }

    /// <summary>Walks several columns in parallel, so that the values of a row are read at about the same time.</summary>
    /// <param name="warnings">Receives one warning per distinct cause of an incomplete column.</param>
    public async Task<SnmpTable> WalkAsync(IReadOnlyList<SnmpOid> columns, ICollection<string> warnings)
    {
        var table = new SnmpTable(columns);
        var cursors = columns.Select(column => new Cursor(column, table.GetColumn(column))).ToList();
        var canUseBulk = session.Target.Version != SnmpVersion.V1;
        var active = cursors.ToList();
        while (active.Count > 0)
        {
            var batch = active[..Math.Min(active.Count, requestSize.MaxValues)];

            // Start with a single row. For a missing column, GETBULK would read unrelated objects, which can be slow.
            var useBulk = canUseBulk && requestSize.CanUseBulk && batch.TrueForAll(cursor => cursor.Variables.Count > 0);
            var rows = useBulk ? requestSize.MaxValues / batch.Count : 1;
            SnmpOid[] oids = [.. batch.Select(cursor => cursor.Position)];
            var request = rows > 1 ? new SnmpRequest(SnmpPduType.GetBulk, oids, rows) : new SnmpRequest(SnmpPduType.GetNext, oids);
            var response = await session.TrySendAsync(request).ConfigureAwait(false);
            if (response is not null && rows > 1)
            {
                requestSize.OnBulkResponse();
            }

            if (response is null)
            {
                requestSize.OnTimeout(rows * batch.Count, isBulk: rows > 1);
            }
            else if (response.Error == SnmpErrorStatus.TooBig && rows * batch.Count > 1)
            {
                requestSize.Reduce(rows * batch.Count);
            }
            else if (response is { Error: SnmpErrorStatus.NoError, Variables.Count: > 0 })
            {
                for (var i = 0; i < response.Variables.Count; i++)
                {
                    batch[i % batch.Count].Advance(response.Variables[i]);
                }
            }
            else if (rows > 1)
            {
                // GETBULK can read past the end of the table and fail on an unrelated object, so fall back to GETNEXT.
                canUseBulk = false;
            }
            else
            {
                EndFailedColumn(response, batch);
            }

            if (cursors.Sum(cursor => cursor.ByteCount) > MaxWalkBytes)
            {
                throw session.CreateInvalidResponseException($"the walk of {columns[0]} exceeds the limit of {MaxWalkBytes >> 20} MiB");
            }

            active.RemoveAll(cursor => cursor.IsComplete);
        }

        foreach (var group in cursors.Where(cursor => cursor.Problem is not null).GroupBy(cursor => cursor.Problem))
        {
            table.IncompleteColumnCount += group.Count();
            warnings.Add($"the walk of {group.First().Column} is incomplete: {group.Key}");
        }

        return table;
    }

    private void EndFailedColumn(SnmpPdu response, List<Cursor> batch)
    {
        if (response.Error == SnmpErrorStatus.NoError)
        {
            throw session.CreateInvalidResponseException("it contains no values");
        }

        if (response.Error == SnmpErrorStatus.AuthorizationError || response.ErrorIndex < 1 || response.ErrorIndex > batch.Count)
        {
            throw CreateErrorException(response);
        }

        // SNMPv1 reports the end of the MIB as noSuchName.
        batch[response.ErrorIndex - 1].End(
            response.Error == SnmpErrorStatus.NoSuchName ? null : $"the device returned SNMP error status {(int)response.Error}");
    }

    private SnmpException CreateErrorException(SnmpPdu response) =>
        response.Error is SnmpErrorStatus.AuthorizationError or SnmpErrorStatus.NoAccess
            ? new SnmpException(
                SnmpFailure.Authentication, $"{session.Target} denied access; check the user's read access and required security level")
            : new SnmpException(SnmpFailure.InvalidResponse, $"{session.Target} returned SNMP error status {(int)response.Error}");

    private sealed class Cursor(SnmpOid column, List<SnmpVariable> variables)
    {
        public SnmpOid Column => column;

        public List<SnmpVariable> Variables => variables;

        public SnmpOid Position => variables.Count > 0 ? variables[^1].Oid : column;

        public int ByteCount { get; private set; }

        public bool IsComplete { get; private set; }

        public string? Problem { get; private set; }

        public void Advance(SnmpVariable variable)
        {
            if (IsComplete)
            {
                return;
            }

            if (variable.Value.Type == SnmpType.EndOfMibView)
            {
                End(null);
            }
            else if (variable.Oid.CompareTo(Position) <= 0)
            {
                End("the device returned non-increasing OIDs");
            }
            else if (!variable.Oid.IsDescendantOf(column))
            {
                End(null);
            }
            else if (variables.Count == MaxRows)
            {
                End($"the table exceeds the limit of {MaxRows} rows");
            }
            else
            {
                variables.Add(variable);
                ByteCount += sizeof(uint) * (variable.Oid.Parts.Length + variable.Value.Oid.Parts.Length);
                ByteCount += variable.Value.Bytes?.Length ?? 0;
            }
        }

        public void End(string? problem)
        {
            IsComplete = true;
            Problem = problem;
        }
    }
}
