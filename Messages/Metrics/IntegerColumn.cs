namespace ClusterMonitor.Messages.Metrics;

/// <summary>Encodes a column of <see cref="long"/> values losslessly. The writer tries each encoding and keeps the shortest.</summary>
/// <remarks>
/// <para>
/// An empty column takes no space. Otherwise, a column starts with a 2-bit tag, shown here in write order (least significant bit first).
/// Tag <c>00</c> means that all values are zero. Tag <c>10</c> is followed by one number, the constant value. Tag <c>11</c> is followed by
/// a bitmap with one bit per value (0 if missing) and a column of the present values, which is omitted if all values are missing. Tag
/// <c>01</c> is followed by <c>model(2) signed(1) golomb(1) scaled(1) width(6)</c>, an optional scale, the model parameters and the
/// residuals.
/// </para>
/// <para>
/// Model 0 (level) encodes the values. Model 1 (delta) stores the first value and encodes the deltas. Model 2 (delta of delta) stores the
/// first value and the first delta, and encodes the changes in delta.
/// </para>
/// <para>
/// If <c>signed</c> is set, residuals are zigzag-encoded. Otherwise, their minimum is stored and subtracted from each. If <c>scaled</c> is
/// set, all values are divided by their greatest common divisor, which helps when kilobytes or sectors are reported as bytes. If
/// <c>golomb</c> is set, residuals are exponential Golomb codes of order <c>width</c>. Otherwise, each takes <c>width</c> bits, where 63
/// means 64.
/// </para>
/// <para>
/// Exponential Golomb codes (Teuhola 1978) prevent rare spikes from widening the whole column. Delta-of-delta encoding follows the
/// timestamp compression in Gorilla (Pelkonen et al., VLDB 2015).
/// </para>
/// </remarks>
internal sealed class IntegerColumn
{
    // An order-k code of a residual below 2^62 has a prefix of at most 62 zeros.
    private const int MaxGolombPrefix = 62;

    private long[] _presentValues = [];
    private long[] _scratch = [];

    /// <summary>Writes a column. Absent values must be set to <see cref="MetricValue.Missing"/>.</summary>
    public void Write(BitWriter writer, ReadOnlySpan<long> values)
    {
        if (values.IsEmpty)
        {
            return;
        }

        if (!values.Contains(MetricValue.Missing))
        {
            WritePresent(writer, values);
            return;
        }

        writer.Write(0b11, 2);
        foreach (var value in values)
        {
            writer.Write(value == MetricValue.Missing ? 0UL : 1UL, 1);
        }

        EnsureCapacity(ref _presentValues, values.Length);
        var count = 0;
        foreach (var value in values)
        {
            if (value != MetricValue.Missing)
            {
                _presentValues[count++] = value;
            }
        }

        if (count > 0)
        {
            WritePresent(writer, _presentValues.AsSpan(0, count));
        }
    }

    /// <summary>Reads a column of <c>destination.Length</c> values.</summary>
    /// <exception cref="InvalidDataException">The column is malformed.</exception>
    public static void Read(ref BitReader reader, Span<long> destination)
    {
        if (destination.IsEmpty)
        {
            return;
        }

        var tag = reader.Read(2);
        if (tag != 0b11)
        {
            ReadPresent(ref reader, (int)tag, destination);
            return;
        }

        var bitmapPosition = reader.Position;
        var count = 0;
        for (var i = 0; i < destination.Length; i++)
        {
            count += (int)reader.Read(1);
        }

        if (count == 0)
        {
            destination.Fill(MetricValue.Missing);
            return;
        }

        tag = reader.Read(2);
        if (tag == 0b11)
        {
            throw new InvalidDataException("column has a nested missing-value bitmap");
        }

        // Decode into the end of the span so that the values can be expanded in place.
        ReadPresent(ref reader, (int)tag, destination[^count..]);
        ExpandMissingValues(ref reader, bitmapPosition, destination, count);
    }

    /// <summary>Skips a column of <paramref name="count"/> values without decoding it.</summary>
    /// <exception cref="InvalidDataException">The column is malformed.</exception>
    public static void Skip(ref BitReader reader, int count)
    {
        if (count == 0)
        {
            return;
        }

        var tag = reader.Read(2);
        if (tag == 0b11)
        {
            var presentCount = 0;
            for (var i = 0; i < count; i++)
            {
                presentCount += (int)reader.Read(1);
            }

            if (presentCount == 0)
            {
                return;
            }

            count = presentCount;
            tag = reader.Read(2);
        }

        if (tag == 0b00)
        {
            return;
        }

        if (tag == 0b01)
        {
            reader.ReadNumber();
            return;
        }

        var encoding = ColumnEncoding.Read(ref reader, count);
        if (!encoding.UsesGolomb)
        {
            reader.Skip((long)encoding.GetResidualCount(count) * BitWidth.FromCode(encoding.Width));
            return;
        }

        for (var i = 0; i < encoding.GetResidualCount(count); i++)
        {
            i += reader.SkipGolomb(encoding.Width, encoding.GetResidualCount(count) - i);
            if (i < encoding.GetResidualCount(count))
            {
                reader.Skip(reader.ReadUnary(MaxGolombPrefix) + encoding.Width);
            }
        }
    }

    private static void ExpandMissingValues(ref BitReader reader, long bitmapPosition, Span<long> destination, int count)
    {
        var end = reader.Position;
        reader.Seek(bitmapPosition);
        var next = destination.Length - count;
        for (var i = 0; i < destination.Length; i++)
        {
            destination[i] = reader.Read(1) == 1 ? destination[next++] : MetricValue.Missing;
        }

        reader.Seek(end);
    }

    private static void ReadPresent(ref BitReader reader, int tag, Span<long> destination)
    {
        switch (tag)
        {
            case 0b00:
                destination.Clear();
                return;
            case 0b01:
                destination.Fill(reader.ReadNumber());
                return;
        }

        var encoding = ColumnEncoding.Read(ref reader, destination.Length);
        var residuals = destination[^encoding.GetResidualCount(destination.Length)..];
        if (encoding.UsesGolomb)
        {
            for (var i = 0; i < residuals.Length; i++)
            {
                i += reader.ReadGolomb(encoding.Width, residuals[i..]);
                if (i < residuals.Length)
                {
                    residuals[i] = (long)ReadLongGolomb(ref reader, encoding.Width);
                }
            }
        }
        else
        {
            reader.Read(BitWidth.FromCode(encoding.Width), residuals);
        }

        if (encoding.IsSigned)
        {
            foreach (ref var residual in residuals)
            {
                residual = ZigZag.Decode((ulong)residual);
            }
        }
        else if (encoding.Minimum is not 0 and var minimum)
        {
            foreach (ref var residual in residuals)
            {
                residual = unchecked(minimum + residual);
            }
        }

        encoding.Integrate(destination);
        if (encoding.Scale is not 1 and var scale)
        {
            foreach (ref var value in destination)
            {
                value = unchecked(value * scale);
            }
        }
    }

    private static ulong ReadLongGolomb(ref BitReader reader, int order)
    {
        var prefix = reader.ReadUnary(MaxGolombPrefix);
        var quotient = ((1UL << prefix) | reader.Read(prefix)) - 1;
        return (quotient << order) | reader.Read(order);
    }

    private static void WriteGolomb(BitWriter writer, ulong residual, int order)
    {
        var quotient = (residual >> order) + 1;
        var prefix = BitWidth.GetBitLength(quotient) - 1;
        writer.Write(0, prefix);
        writer.Write(1, 1);
        writer.Write(quotient, prefix);
        writer.Write(residual, order);
    }

    private void WritePresent(BitWriter writer, ReadOnlySpan<long> values)
    {
        if (!values.ContainsAnyExcept(values[0]))
        {
            if (values[0] == 0)
            {
                writer.Write(0b00, 2);
            }
            else
            {
                writer.Write(0b01, 2);
                writer.WriteNumber(values[0]);
            }

            return;
        }

        writer.Write(0b10, 2);
        EnsureCapacity(ref _scratch, 2 * values.Length);
        var scaled = _scratch.AsSpan(0, values.Length);
        var scale = GreatestCommonDivisor(values);
        for (var i = 0; i < scaled.Length; i++)
        {
            scaled[i] = scale == 1 ? values[i] : values[i] / scale;
        }

        var best = default(ColumnEncoding);
        var bestBits = long.MaxValue;
        for (var model = ColumnEncoding.Level; model <= ColumnEncoding.DeltaOfDelta && model < values.Length; model++)
        {
            var residuals = _scratch.AsSpan(values.Length, values.Length - model);
            Differentiate(scaled, residuals, model);
            EvaluateEncoding(ColumnEncoding.CreateSigned(model, scale, scaled), residuals, ref best, ref bestBits);
            EvaluateEncoding(ColumnEncoding.CreateUnsigned(model, scale, scaled, residuals), residuals, ref best, ref bestBits);
        }

        best.Write(writer);
        var bestResiduals = _scratch.AsSpan(values.Length, values.Length - best.Model);
        Differentiate(scaled, bestResiduals, best.Model);
        foreach (var value in bestResiduals)
        {
            if (best.UsesGolomb)
            {
                WriteGolomb(writer, best.EncodeResidual(value), best.Width);
            }
            else
            {
                writer.Write(best.EncodeResidual(value), BitWidth.FromCode(best.Width));
            }
        }
    }

    // Tries a fixed width, then Golomb orders close to the bit length of the mean residual.
    private static void EvaluateEncoding(ColumnEncoding encoding, ReadOnlySpan<long> residuals, ref ColumnEncoding best, ref long bestBits)
    {
        ulong combinedBits = 0;
        double sum = 0;
        foreach (var value in residuals)
        {
            var residual = encoding.EncodeResidual(value);
            combinedBits |= residual;
            sum += residual;
        }

        var headerBits = encoding.GetHeaderBitCount();
        var width = BitWidth.ToCode(BitWidth.GetBitLength(combinedBits));
        UpdateBest(
            encoding with { Width = width }, headerBits + ((long)BitWidth.FromCode(width) * residuals.Length), ref best, ref bestBits);
        if (width >= MaxGolombPrefix)
        {
            return;
        }

        var meanBitLength = BitWidth.GetBitLength((ulong)(sum / residuals.Length));
        for (var order = Math.Max(0, meanBitLength - 3); order <= Math.Min(meanBitLength + 1, width); order++)
        {
            var bits = headerBits;
            foreach (var value in residuals)
            {
                bits += (2 * BitWidth.GetBitLength((encoding.EncodeResidual(value) >> order) + 1)) - 1 + order;
            }

            UpdateBest(encoding with { Width = order, UsesGolomb = true }, bits, ref best, ref bestBits);
        }
    }

    private static void UpdateBest(ColumnEncoding encoding, long bits, ref ColumnEncoding best, ref long bestBits)
    {
        if (bits < bestBits)
        {
            best = encoding;
            bestBits = bits;
        }
    }

    private static void Differentiate(ReadOnlySpan<long> values, Span<long> residuals, int model)
    {
        unchecked
        {
            for (var i = 0; i < residuals.Length; i++)
            {
                residuals[i] = model switch
                {
                    ColumnEncoding.Level => values[i],
                    ColumnEncoding.Delta => values[i + 1] - values[i],
                    _ => values[i + 2] - (2 * values[i + 1]) + values[i],
                };
            }
        }
    }

    private static long GreatestCommonDivisor(ReadOnlySpan<long> values)
    {
        ulong divisor = 0;
        foreach (var value in values)
        {
            var remainder = (ulong)Math.Abs(value);
            while (remainder != 0)
            {
                (divisor, remainder) = (remainder, divisor % remainder);
            }

            if (divisor == 1)
            {
                return 1;
            }
        }

        return divisor is 0 ? 1 : (long)divisor;
    }

    private static void EnsureCapacity(ref long[] array, int length)
    {
        if (array.Length < length)
        {
            array = new long[Math.Max(length, 2 * array.Length)];
        }
    }
}
